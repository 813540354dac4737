using System.Net;
using System.Security.Authentication;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Rum.FastPath.Keys;
using Rum.Grains.Links;

namespace Rum;

/// <summary>The key of a program with an Orleans client, and what follows from it for the client's links.</summary>
internal sealed class ClientKey(
    IOptions<RumClientOptions> client,
    IOptions<StaticGatewayListProviderOptions> gateways,
    IOptions<ClusterOptions> cluster
) : IConfigureOptions<ClientConnectionOptions>
{
    private KeyFileWatch? _file;

    /// <summary>
    /// Whether the gateways are those of <c>rum silo run</c> and the key a tenant's, which they refuse.
    /// </summary>
    public bool IsBarred => Keys is { Tenant.Length: > 0 } && cluster.Value.ClusterId == SiloIds.Name;

    // Looked for until there is one: a silo that leaves its key on this machine may start after its client.
    // Each new connection uses what the file holds by then.
    private ClusterKeys? Keys
    {
        get
        {
            _file ??= FileOf(client.Value, SiloIds.SilosOfGateways(gateways.Value.Gateways)) is { } path
                ? new KeyFileWatch(path, SealRule.Require)
                : null;
            _file?.TryReload(out _);
            return _file?.Policy.Keys;
        }
    }

    /// <summary>The key file that librum.so will use with these silos, null for none.</summary>
    public static string? FileOf(RumClientOptions options, IEnumerable<IPEndPoint> silos) =>
        (options.KeyFile ?? Environment.GetEnvironmentVariable(ProcessKeys.Variable)) is { Length: > 0 } named
            ? named
            : NearbyKeys.Find(silos);

    /// <inheritdoc/>
    public void Configure(ClientConnectionOptions options) =>
        options.ConfigureConnection(links =>
            links.Use(next =>
                async connection =>
                {
                    if (IsBarred)
                        throw new AuthenticationException(
                            "RUM's gateways require an operator key, and this is a tenant key. A "
                                + "tenant's program needs no Orleans client of its own: use "
                                + "AddRumClient().UseOrleans(client => ...)"
                        );
                    // With a tenant's key this is the program's own Orleans cluster, which secures its links itself.
                    TlsLink? link = Keys is { Tenant.Length: 0 } keys
                        ? await TlsLink.ConnectAsync(connection, keys).ConfigureAwait(false)
                        : null;
                    await (link is null ? next(connection) : link.RunAsync(next)).ConfigureAwait(false);
                }
            )
        );
}
