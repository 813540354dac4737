using System.Globalization;
using System.Text;
using Garnet.common;
using Garnet.server;
using Rum.Core.Configuration;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>What INFO says, under the names that Redis's users and their dashboards look for.</summary>
internal sealed class InfoText(ServerContext server)
{
    private static readonly string[] All =
    [
        "server",
        "clients",
        "memory",
        "persistence",
        "stats",
        "replication",
        "cpu",
        "commandstats",
        "cluster",
        "keyspace",
    ];

    private readonly StringBuilder _text = new();
    private bool _waitsForCount;

    // Null: a database is still being counted, so what depends on all of them is left out.
    private (int Database, KeyFigures? Figures)[] Databases =>
        field ??= [
            .. server.Engine.Censuses.Select(one =>
                (one.Database, _waitsForCount ? one.Census.Count() : one.Census.Recent())
            ),
        ];

    /// <summary>Sections by their names; none: the usual ones. Whoever names keyspace waits for its figures.</summary>
    public string Write(IReadOnlyList<string> sections)
    {
        bool all = sections.Any(static one => one is "all" or "everything"),
            usual = sections.Count == 0 || sections.Contains("default");
        _waitsForCount = sections.Contains("keyspace");
        foreach (string section in All.Where(one => all || sections.Contains(one) || (usual && one != "commandstats")))
        {
            if (_text.Length > 0)
                _text.Append("\r\n");
            string title = section == "cpu" ? "CPU" : $"{char.ToUpperInvariant(section[0])}{section[1..]}";
            _text.Append($"# {title}\r\n");
            Add(section);
        }
        return _text.ToString();
    }

    private static string Human(long bytes) => ByteSize.Format(bytes).Replace(" ", "").Replace("iB", "");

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
                Add("role", "master");
                Add("connected_slaves", 0);
                break;
            case "cpu":
                Add("used_cpu_sys", Environment.CpuUsage.PrivilegedTime.TotalSeconds, "F6");
                Add("used_cpu_user", Environment.CpuUsage.UserTime.TotalSeconds, "F6");
                break;
            case "commandstats":
                AddCommands();
                break;
            case "cluster":
                Add("cluster_enabled", server.Engine.IsCluster ? 1 : 0);
                break;
            default:
                AddKeyspace();
                break;
        }
    }

    private void AddServer()
    {
        Dictionary<string, string> engine = Engine(InfoMetricsType.SERVER);
        Add("redis_version", server.RedisVersion?.ToString() ?? engine.GetValueOrDefault("redis_version"));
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
        Add("connected_clients", server.Engine.Clients);
        Add("maxclients", server.ClientsMax);
        Add("blocked_clients", server.Waiters.Count);
    }

    private void AddMemory()
    {
        long local = server.Engine.UsedMemory;
        long? live = Sum(static figures => figures.Bytes);
        // Dashboards and alerts divide it by maxmemory, which limits the live data and not the local memory.
        long used = server.Limit.Max > 0 ? live ?? server.Engine.StoredBytes : local;
        Add("used_memory", used);
        Add("used_memory_human", Human(used));
        Add("used_memory_rss", Environment.WorkingSet);
        Add("used_memory_dataset", live);
        Add("total_system_memory", GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
        Add("maxmemory", server.Limit.Max);
        Add("maxmemory_human", Human(server.Limit.Max));
        Add("mem_fragmentation_ratio", (double)Environment.WorkingSet / local, "F2");
        Add("maxmemory_policy", "noeviction");
    }

    private void AddPersistence()
    {
        GarnetDatabase first = server.Engine.Databases.DefaultDatabase;
        Add("loading", 0);
        Add("rdb_last_save_time", first.LastSaveTime.ToUnixTimeSeconds());
        Add("rdb_last_bgsave_status", first.LastSaveSucceeded ? "ok" : "err");
        Add("aof_enabled", 1);
        Add("aof_last_write_status", server.Silos is { Room.IsFull: true } ? "err" : "ok");
        Add("aof_current_size", first.AppendOnlyFile.TotalSize());
    }

    private void AddStats()
    {
        Add("total_connections_received", server.Traffic.Accepted);
        Add("total_commands_processed", server.Commands.Calls);
        Add("instantaneous_ops_per_sec", server.Commands.Rate());
        Add("total_net_input_bytes", server.Traffic.Received);
        Add("total_net_output_bytes", server.Traffic.Sent);
        Add("rejected_connections", server.Traffic.Rejected);
        Add("expired_keys", Sum(static figures => figures.Expired));
        Add("evicted_keys", 0);
        Add("keyspace_hits", server.Lookups.Hits);
        Add("keyspace_misses", server.Lookups.Misses);
    }

    private void AddCommands()
    {
        foreach ((string name, long calls, TimeSpan time) in server.Commands.Each)
        {
            double each = time.TotalMicroseconds / Math.Max(1, calls);
            Add(
                $"cmdstat_{name}",
                FormattableString.Invariant($"calls={calls},usec={time.TotalMicroseconds:F0},usec_per_call={each:F2}")
            );
        }
    }

    private void AddKeyspace()
    {
        foreach ((int database, KeyFigures? figures) in Databases)
        {
            if (figures is { Keys: > 0 } it)
                Add($"db{database}", $"keys={it.Keys},expires={it.Expiring},avg_ttl={it.MeanTtlMs}");
        }
    }

    private long? Sum(Func<KeyFigures, long> part) =>
        Databases.Aggregate((long?)0, (sum, one) => one.Figures is { } figures ? sum + part(figures) : null);

    private Dictionary<string, string> Engine(InfoMetricsType section) =>
        (server.Engine.Metrics.GetInfoMetrics(section) ?? [])
            .DistinctBy(static item => item.Name)
            .ToDictionary(static item => item.Name, static item => item.Value);

    private void Add(string name, string? value)
    {
        if (value is not null)
            _text.Append($"{name}:{value}\r\n");
    }

    private void Add(string name, long? value) => Add(name, value?.ToString(CultureInfo.InvariantCulture));

    private void Add(string name, double value, string format) =>
        Add(name, value.ToString(format, CultureInfo.InvariantCulture));
}
