using System.Runtime.CompilerServices;

namespace Rum.Bench;

/// <summary>A warm silo of a <see cref="RumVariant"/>, and its link, for the time of a job.</summary>
internal sealed class JobSilo : IDisposable
{
    private const BenchLayout Layout = BenchLayout.Free;

    private static readonly ConditionalWeakTable<BenchServer, object> Warm = [];

    private readonly BenchContext _context;
    private readonly RumVariant _variant;
    private readonly BenchLoad? _relay;

    public JobSilo(BenchContext context, RumVariant variant)
    {
        (_context, _variant) = (context, variant);
        Server = context.Server(
            variant.SiloKind,
            Layout,
            beside: true,
            variant.IsOtherBuild ? context.OtherBuild : null
        );
        if (variant.AddedRoundTripUs > 0)
        {
            string[] relay = [context.Program("link"), "relay", .. BenchWire.MiddleFaces],
                at = context.WireOf(variant.SiloKind).AtMiddle;
            _relay = BenchLoad.Start(at[0], [.. at[1..], .. relay, StepTools.Text(variant.AddedRoundTripUs / 2)]);
        }
        if (Warm.TryAdd(Server, variant))
            WarmUp();
    }

    public BenchServer Server { get; }

    /// <summary><c>rum run</c> at the program's end of the link, to be followed by its arguments.</summary>
    public string[] RumRun =>
        [
            .. _context.At(Server.Kind),
            .. _variant.IsUnprivileged ? (string[])["setpriv", "--bounding-set=-all", "--inh-caps=-all"] : [],
            .. (string[])["env", $"RUM_MACHINES={Server.MachinesFile}", $"RUM_KEY_FILE={Server.KeyFile}"],
            .. _variant.UsesDpdk
                ? (string[])["RUM_TRANSPORT=dpdk", $"RUM_DPDK={Server.DpdkOfClient}"]
                : ["RUM_TRANSPORT=udp"],
            Path.Combine(Server.Build, "bin", "rum"),
            "run",
        ];

    /// <summary>The silo stays for the next job, unless it would poll meanwhile.</summary>
    public void Dispose()
    {
        _relay?.Dispose();
        if (_variant.UsesDpdk)
            _context.StopServer(Server);
    }

    // A new silo has not compiled its code yet.
    private void WarmUp()
    {
        BenchProgram writes = PagePrograms.FaultProgram(
            _context,
            Layout,
            "write",
            _variant.UsesDpdk ? PagePrograms.Vhost : "udp",
            1,
            PagePrograms.Handler,
            _relay is null ? 50_000 : 10_000,
            (Server, $"{Server.ProcessId}")
        );
        // With the client of the silo's own build.
        writes
            .Command.AsSpan()
            .Replace(_context.Program("fault"), Path.Combine(Server.Build, "bin", "bench", "fault"));
        _context.Run(writes);
    }
}
