using Rum.FastPath.Agent;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Linux;
using Rum.Silo.Configuration;

namespace Rum.Cli.Agent;

/// <summary>Defines the settings of <c>rum agent</c>, and checks their values.</summary>
internal sealed class AgentSettingsReader(IReadOnlyDictionary<string, SettingValue> values) : SettingsReader(values)
{
    private const string Prefix = "RUM_AGENT_";

    public static SettingGroup Group { get; } =
        new(
            "an agent",
            "rum agent --help",
            Prefix,
            [
                new(
                    "dpdk",
                    "arguments",
                    "EAL arguments that select one NIC or bond, then ' -- ' and driver options; "
                        + "see docs/operating/dpdk.md "
                        + "(default: the only NIC that is bound to DPDK)",
                    Prefix
                ),
                new("socket", "path", $"Where programs connect (default {AgentSocket.DefaultPath})", Prefix),
                new("cpu", "n", "Pin the forwarding thread to this CPU (default: none)", Prefix),
                OfSilo("log-level"),
                OfSilo("log-format"),
            ]
        );

    /// <summary>The settings; valid only without <see cref="SettingsReader.Errors"/>.</summary>
    public AgentSettings Read() => new(Dpdk(), Socket(), Cpu(), ReadLogLevel(), ReadLogJson());

    private static Setting OfSilo(string key) =>
        new(key, SiloSetting.Find(key)!.Argument, SiloSetting.Find(key)!.Help, Prefix);

    private DpdkOptions Dpdk()
    {
        try
        {
            return DpdkOptions.Parse(Text("dpdk") ?? "");
        }
        catch (DpdkException e)
        {
            Add($"dpdk: {e.Message} (from {Values["dpdk"].Origin})");
            return new DpdkOptions();
        }
    }

    private string Socket()
    {
        if (AgentSocket.TryParse(Text("socket") ?? "on", out string? path) && path is not null)
            return path;
        Wrong("socket", Values["socket"], "an absolute path of at most 107 bytes");
        return "";
    }

    private int Cpu()
    {
        int cpu = Count("cpu", -1, 0, Scheduling.CpusMax - 1);
        if (cpu >= 0 && !Scheduling.AllowedCpus().Contains(cpu))
            Wrong("cpu", Values["cpu"], "the number of a CPU that this process may use; see lscpu");
        return cpu;
    }
}
