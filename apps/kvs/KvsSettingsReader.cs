using System.Net;
using Rum.Core.Configuration;
using Rum.KeyValue;
using Rum.KeyValue.Access;
using Rum.Servers;
using Rum.Silo.Configuration;

namespace Rum.Kvs;

/// <summary>Checks settings and turns them into <see cref="KvsSettings"/>.</summary>
internal sealed class KvsSettingsReader(IReadOnlyDictionary<string, SettingValue> values)
    : ServerSettingsReader<KvsSettings>(values)
{
    /// <inheritdoc/>
    protected override KvsSettings ReadAll()
    {
        ServerSettings server = ReadServer(KvsSetting.Name, KvsSetting.Port);
        var settings = new KvsSettings
        {
            Server = server,
            Cluster = Switch("cluster") ? Announced(server.Address) : null,
            Memory = Memory(),
            Commit = Commit(),
            Checkpoint = Time(
                "checkpoint",
                TimeSpan.FromMinutes(10),
                TimeSpan.FromSeconds(10),
                "from 10s to 24h",
                TimeSpan.FromDays(1)
            ),
            RedisVersion = RedisVersion(),
            Password = Text("password") ?? "",
            Acl = File("acl") ?? "",
        };
        CheckAcl(settings.Acl);
        IPAddress address = settings.Server.Address.Address;
        if (!IPAddress.IsLoopback(address) && settings.Password.Length == 0 && settings.Acl.Length == 0)
            Add(
                $"bind: {address} ({Values["bind"].Origin}) is reachable from other machines, where anyone could "
                    + "read and delete all data; require authentication with RUM_KVS_PASSWORD or --acl"
            );
        return settings;
    }

    private void CheckAcl(string file)
    {
        try
        {
            if (System.IO.File.Exists(file))
                UserList.Read(file);
        }
        catch (FormatException e)
        {
            Add($"acl: {e.Message}");
        }
    }

    private IPEndPoint Announced(IPEndPoint address)
    {
        if (Values.TryGetValue("announce", out SettingValue said))
        {
            if (
                IPAddress.TryParse(said.Text, out IPAddress? told)
                && !told.Equals(IPAddress.Any)
                && !told.Equals(IPAddress.IPv6Any)
            )
                return new IPEndPoint(told, address.Port);
            Wrong("announce", said, "an address of this machine such as 10.0.0.5");
        }
        else if (address.Address.Equals(IPAddress.Any) || address.Address.Equals(IPAddress.IPv6Any))
        {
            Add(
                $"announce: missing; with --bind {address.Address} the other nodes of the cluster "
                    + "need the address at which they can reach this one"
            );
        }
        return address;
    }

    private long Memory()
    {
        if (!Values.TryGetValue("memory", out SettingValue said))
            return 1L << 30;
        if (
            ByteSize.TryParse(said.Text, out long bytes)
            && bytes is >= KeyValueServerOptions.MemoryMin and <= KeyValueServerOptions.MemoryMax
        )
            return bytes;
        Wrong(
            "memory",
            said,
            $"{ByteSize.Expected}, from {ByteSize.Exact(KeyValueServerOptions.MemoryMin)} "
                + $"to {ByteSize.Exact(KeyValueServerOptions.MemoryMax)}"
        );
        return 0;
    }

    private Version? RedisVersion()
    {
        if (!Values.TryGetValue("redis-version", out SettingValue said))
            return null;
        if (!Version.TryParse(said.Text, out Version? version) || version is not { Build: >= 0, Revision: -1 })
            Wrong("redis-version", said, "three numbers such as 4.0.0");
        return version;
    }

    private TimeSpan Commit() =>
        !Values.TryGetValue("commit", out SettingValue said) || said.Text == "each"
            ? TimeSpan.Zero
            : Time("commit", TimeSpan.Zero, TimeSpan.FromMilliseconds(1), "from 1ms to 1h, or each");
}
