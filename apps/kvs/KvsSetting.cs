using Rum.Servers;
using Rum.Silo.Configuration;

namespace Rum.Kvs;

/// <summary>The settings of <c>rum-kvs</c>.</summary>
internal static class KvsSetting
{
    /// <summary>The store's name where none is said.</summary>
    public const string Name = "kvs";

    /// <summary>The usual port.</summary>
    public const int Port = 6379;

    /// <summary>All of them, in the order of the help.</summary>
    public static SettingGroup Group { get; } =
        ServerSetting.Group(
            KvsProgram.Name,
            "RUM_KVS_",
            Name,
            Port,
            [
                ("memory", "size", "Local memory for data; the rest is only in the silos (default 1G)"),
                (
                    "commit",
                    "time|each",
                    "'each' stores a write before it is acknowledged. With a time, replies do not wait, writes are "
                        + "stored at that interval, and a crash loses the latest (default each)"
                ),
                ("checkpoint", "time", "How often to write a checkpoint, which shortens the next start (default 10m)"),
                (
                    "cluster",
                    "",
                    "Run as a node of a Redis Cluster, each with its own --name; "
                        + "join the nodes with redis-cli --cluster create"
                ),
                ("announce", "ip", "The address advertised to clients and other nodes (default: as --bind)"),
                (
                    "redis-version",
                    "x.y.z",
                    "The Redis version that INFO reports. Below 7.2.0, scores have 17 digits, as they had then "
                        + "(default: the engine's, 7.4)"
                ),
                (
                    "password",
                    "secret",
                    "The password for AUTH; without this or --acl, only this user and root may connect, on loopback"
                ),
                ("acl", "file", "A Redis ACL file, with lines such as: user alice on >secret ~* +@all"),
            ]
        );
}
