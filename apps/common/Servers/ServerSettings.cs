using System.Net;
using Microsoft.Extensions.Logging;

namespace Rum.Servers;

/// <summary>The settings that every server has, checked.</summary>
internal sealed record ServerSettings
{
    /// <summary>The store's name.</summary>
    public required string Name { get; init; }

    /// <summary>The file with the cluster's silos; null: where every program looks.</summary>
    public string? Machines { get; init; }

    /// <summary>Where clients reach it.</summary>
    public required IPEndPoint Address { get; init; }

    /// <summary>0: as many as the cluster's segments have.</summary>
    public int Copies { get; init; }

    /// <summary>Whether it waits for the end of the server that has its name.</summary>
    public bool Standby { get; init; }

    public string? TlsCertificate { get; init; }

    public string? TlsKey { get; init; }

    public TimeSpan Lease { get; init; }

    /// <summary>
    /// How long a read or write waits for a silent silo before it fails; null: as every program's, else for ever.
    /// </summary>
    public TimeSpan? Patience { get; init; }

    /// <summary>Where its web pages are; null: there are none.</summary>
    public IPEndPoint? Http { get; init; }

    public string HttpToken { get; init; } = "";

    /// <summary>The collector of OpenTelemetry that it tells its counters; null: none.</summary>
    public Uri? Otlp { get; init; }

    public LogLevel LogLevel { get; init; }

    public bool LogJson { get; init; }
}
