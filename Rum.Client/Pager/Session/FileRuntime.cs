using Rum.Pager.Common;

namespace Rum.Pager.Session;

/// <summary>A session that has only files. It has no pager, and so needs no userfaultfd. Any thread.</summary>
internal sealed class FileRuntime
{
    private readonly SiloConnection _silos;

    private FileRuntime(SiloConnection silos)
    {
        _silos = silos;
        Files = new SessionFiles(silos.Session, silos.Settings, silos.ClientOptions, silos.Waits);
        (silos.ViewChanged, silos.Expired) = (Files.ViewChanged, Files.Revoke);
        silos.Session.SegmentRevoked += Files.Revoke;
        silos.Session.RecoveryTimeout = silos.Settings.FaultTimeout;
        silos.Session.Run(new StatusMeter(silos, static _ => new(), () => Files.Client).Measure);
    }

    public SessionFiles Files { get; }

    public CouncilSession Council => _silos.Session;

    /// <summary>Throws <see cref="CallException"/>; nothing is left behind then.</summary>
    /// <param name="name">What the cluster calls the session.</param>
    public static FileRuntime Start(string name)
    {
        ClientSettings settings = ClientSettings.Read(ReadSetting) with { ClientName = name };
        return Workers.Of(apart: false).Run(() => new FileRuntime(SiloConnection.Open(null, settings)));
    }

    public void End()
    {
        Files.End();
        Workers.Of(apart: false).Run(_silos.Dispose);
    }

    // A DPDK port is a pager's, also that of the job whose shared memory this process serves.
    private static string? ReadSetting(string name) =>
        ClientOverrides.Read(name) is var value && (name, value) is ("RUM_TRANSPORT", "dpdk") or ("RUM_OTLP", _)
            ? null
            : value;
}
