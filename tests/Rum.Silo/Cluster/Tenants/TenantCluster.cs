using Rum.Cluster.Tests.Programs;

namespace Rum.Cluster.Tests.Tenants;

/// <summary>A cluster with the defaults, and keys for an operator and for some tenants.</summary>
internal sealed class TenantCluster : IDisposable
{
    public const string Operator = "operator";

    public TenantCluster(int silos, string transport, params string[] options) =>
        Silos = new(silos, options)
        {
            KeyFile = KeyOf("root"),
            HasDefaults = true,
            Transport = transport,
        };

    public TemporaryDirectory Directory { get; } = new();

    public TestCluster Silos { get; }

    public string KeyOf(string who) => Directory.File($"{who}.key");

    public async Task StartAsync(params string[] tenants)
    {
        (await WarmRum.RunAsync("key", "init", KeyOf("root"))).Succeeded();
        foreach (string who in tenants.Append(Operator))
        {
            string[] kind = who == Operator ? [who] : ["tenant", who];
            CommandResult key = await WarmRum.RunAsync(["key", .. kind, "--key-file", KeyOf("root")]);
            await File.WriteAllTextAsync(KeyOf(who), key.Succeeded());
        }
        await Silos.StartAllAsync();
    }

    /// <summary>Runs a command line of <c>rum</c>, whose words have no blanks.</summary>
    public async Task<CommandResult> RumAsync(string who, string line)
    {
        // These load the client library, or wait for signals.
        if (line.Split(' ') is not ["file" or "top" or "doctor", ..])
            return await Silos.RumWithKeyAsync(KeyOf(who), line.Split(' '));
        using RumProcess rum = RumProcess.Start(VariablesOf(who), line.Split(' '));
        return new(await rum.ExitAsync(), rum.Output, rum.Errors);
    }

    public Dictionary<string, string> VariablesOf(string who) =>
        new() { ["RUM_MACHINES"] = Silos.Machines, ["RUM_KEY_FILE"] = KeyOf(who) };

    public Holder Hold(string who) => new(Silos, key: KeyOf(who));

    public void Dispose()
    {
        Silos.Dispose();
        Directory.Dispose();
    }
}
