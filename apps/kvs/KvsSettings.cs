using System.Net;
using Rum.Servers;

namespace Rum.Kvs;

/// <summary>The settings of a server, checked.</summary>
internal sealed record KvsSettings
{
    /// <summary>Those that every server has.</summary>
    public required ServerSettings Server { get; init; }

    public long Memory { get; init; }

    /// <summary>Zero: before each reply.</summary>
    public TimeSpan Commit { get; init; }

    public TimeSpan Checkpoint { get; init; }

    /// <summary>Where the other servers of its cluster reach it; null: it is alone.</summary>
    public IPEndPoint? Cluster { get; init; }

    /// <inheritdoc cref="KeyValue.KeyValueServerOptions.RedisVersion"/>
    public Version? RedisVersion { get; init; }

    public string Password { get; init; } = "";

    public string Acl { get; init; } = "";
}
