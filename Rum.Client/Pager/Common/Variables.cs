using Rum.Core.Configuration;

namespace Rum.Pager.Common;

/// <summary>The environment variables that a program's RUM reads, and those that were meant to be such.</summary>
internal static class Variables
{
    /// <summary>Those that are read.</summary>
    public static readonly string[] Known =
    [
        "RUM_MACHINES",
        "RUM_CACHE",
        "RUM_TRANSPORT",
        "RUM_DPDK",
        "RUM_DPDK_FALLBACK",
        "RUM_AGENT",
        "RUM_UDP_PAYLOAD",
        "RUM_UDP_OFFLOAD",
        "RUM_PAGER",
        "RUM_DMA",
        "RUM_PAGERS",
        "RUM_WORKERS",
        "RUM_FAULT",
        "RUM_FAULT_TIMEOUT",
        "RUM_START_TIMEOUT",
        "RUM_LEASE",
        "RUM_LABEL",
        "RUM_COPIES",
        "RUM_RELAY",
        "RUM_SHARE_CPU",
        "RUM_KEY_FILE",
        "RUM_METRICS",
        "RUM_OTLP",
        "RUM_PAGE_TRACE",
        "RUM_LOG",
    ];

    // Silos, agents, servers, rum-lua and librum-preload.so look after theirs themselves.
    private static readonly string[] Others =
    [
        "RUM_SILO_",
        "RUM_AGENT_",
        "RUM_KVS_",
        "RUM_S3_",
        "RUM_LUA_",
        "RUM_RUN_",
        "RUM_TEST_",
    ];

    /// <summary>
    /// A line for each that looks like one of <see cref="Known"/>. One that is like none is somebody else's, or a newer
    /// version's.
    /// </summary>
    public static IEnumerable<string> Misspelt(IEnumerable<string> names) =>
        from name in names
        where
            name.StartsWith("RUM_", StringComparison.OrdinalIgnoreCase)
            && !Known.Contains(name)
            && !Others.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal))
        let meant = ClosestName.Of(name, Known)
        where meant is not null
        orderby name
        select $"rum: the environment variable {name} is unknown; did you mean {meant}?";
}
