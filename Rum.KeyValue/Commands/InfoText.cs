using System.Diagnostics;
using System.Globalization;
using System.Text;
using Garnet.common;
using Garnet.server;
using Rum.Core.Configuration;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>What INFO says, under the names that Redis's users and their dashboards look for.</summary>
internal sealed class InfoText(ServerContext server)
{
    private static readonly string[] Default =
    [
        "server",
        "clients",
        "memory",
        "persistence",
        "stats",
        "replication",
        "cluster",
        "keyspace",
    ];

    private readonly StringBuilder _text = new();

    /// <summary>Sections by their names; none: the usual ones.</summary>
    public string Write(IReadOnlyList<string> sections)
    {
        bool all = sections.Count == 0 || sections.Any(static one => one is "all" or "default" or "everything");
        foreach (string section in all ? Default : Default.Where(sections.Contains))
        {
            if (_text.Length > 0)
                _text.Append("\r\n");
            _text.Append($"# {char.ToUpperInvariant(section[0])}{section[1..]}\r\n");
            Add(section);
        }
        return _text.ToString();
    }

    private void Add(string section)
    {
        switch (section)
        {
            case "server":
                AddServer();
                break;
            case "clients":
                AddClients();
                break;
            case "memory":
                AddMemory();
                break;
            case "persistence":
                AddPersistence();
                break;
            case "stats":
                AddStats();
                break;
            case "replication":
                AddEngine(InfoMetricsType.REPLICATION);
                break;
            case "cluster":
                AddEngine(InfoMetricsType.CLUSTER);
                break;
            default:
                AddKeyspace();
                break;
        }
    }

    private void AddServer()
    {
        Dictionary<string, string> engine = Engine(InfoMetricsType.SERVER);
        Add("redis_version", engine.GetValueOrDefault("redis_version"));
        Add("redis_mode", engine.GetValueOrDefault("redis_mode"));
        Add("server_name", "rum-kvs");
        Add("garnet_version", engine.GetValueOrDefault("garnet_version"));
        Add("os", engine.GetValueOrDefault("os"));
        Add("arch_bits", 64);
        Add("process_id", Environment.ProcessId);
        Add("run_id", engine.GetValueOrDefault("run_id"));
        Add("tcp_port", server.Engine.Port);
        Add("uptime_in_seconds", engine.GetValueOrDefault("uptime_in_seconds"));
        Add("uptime_in_days", engine.GetValueOrDefault("uptime_in_days"));
    }

    private void AddClients()
    {
        Add(
            "connected_clients",
            server.Engine.Databases.Servers.OfType<GarnetServerBase>().Sum(static one => one.get_conn_active())
        );
        Add("blocked_clients", server.Gate.Waiting);
    }

    private void AddMemory()
    {
        using Process process = Process.GetCurrentProcess();
        Add("used_memory", server.Engine.UsedMemory);
        Add("used_memory_human", ByteSize.Format(server.Engine.UsedMemory).Replace(" ", "").Replace("iB", ""));
        Add("used_memory_rss", process.WorkingSet64);
        Add("used_memory_peak", Math.Max(server.Engine.UsedMemory, process.PeakWorkingSet64));
        Add("used_memory_dataset", server.Engine.StoredBytes);
        Add("total_system_memory", GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
        Add("maxmemory", server.Limit.Max);
        Add("maxmemory_policy", "noeviction");
    }

    private void AddPersistence()
    {
        GarnetDatabase first = server.Engine.Databases.DefaultDatabase;
        Add("loading", 0);
        Add("rdb_last_save_time", first.LastSaveTime.ToUnixTimeSeconds());
        Add("rdb_last_bgsave_status", first.LastSaveSucceeded ? "ok" : "err");
        Add("aof_enabled", 1);
        Add("aof_last_write_status", server.DeniesWrites ? "err" : "ok");
        Add("aof_current_size", first.AppendOnlyFile.TotalSize());
    }

    private void AddStats()
    {
        Dictionary<string, string> engine = Engine(InfoMetricsType.STATS);
        foreach (
            string name in (string[])
                [
                    "total_connections_received",
                    "total_commands_processed",
                    "instantaneous_ops_per_sec",
                    "total_net_input_bytes",
                    "total_net_output_bytes",
                    "rejected_connections",
                ]
        )
            Add(name, engine.GetValueOrDefault(name));
        Add("evicted_keys", 0);
        Add("keyspace_hits", engine.GetValueOrDefault("total_found"));
        Add("keyspace_misses", engine.GetValueOrDefault("total_notfound"));
    }

    private void AddKeyspace()
    {
        foreach (
            GarnetDatabase database in server.Engine.Databases.GetDatabasesSnapshot().OrderBy(static one => one.Id)
        )
        {
            if (server.Engine.FiguresOf(database.Id) is { Keys: > 0 } it)
                Add($"db{database.Id}", $"keys={it.Keys},expires={it.Expiring},avg_ttl={it.MeanTtlMs}");
        }
    }

    private void AddEngine(InfoMetricsType section)
    {
        foreach ((string name, string value) in Engine(section))
            Add(name, value);
    }

    private Dictionary<string, string> Engine(InfoMetricsType section) =>
        (server.Engine.Metrics.GetInfoMetrics(section) ?? [])
            .DistinctBy(static item => item.Name)
            .ToDictionary(static item => item.Name, static item => item.Value);

    private void Add(string name, string? value)
    {
        if (value is not null)
            _text.Append($"{name}:{value}\r\n");
    }

    private void Add(string name, long value) => Add(name, value.ToString(CultureInfo.InvariantCulture));
}
