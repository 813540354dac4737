using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Rum.Core;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;

namespace Rum;

/// <summary>
/// A client that has no ids of its own says those that RUM's silos expect. Where its gateways are an Orleans cluster of
/// somebody's own, in whose silos RUM is a guest, Orleans' defaults stay: no silo of RUM answers beside such a gateway.
/// </summary>
internal sealed class SiloIds(IOptions<StaticGatewayListProviderOptions> gateways, IOptions<RumClientOptions> client)
    : IPostConfigureOptions<ClusterOptions>
{
    /// <summary>What silos of <c>rum silo run</c> call themselves on their links, as ClusterId and ServiceId.</summary>
    internal const string Name = "rum";

    // OrleansSettings.GatewayOffset of Rum.Silo, which clients don't have.
    private const int GatewayOffset = 40;
    private const int OrleansGateway = 30_000;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    /// <inheritdoc/>
    public void PostConfigure(string? name, ClusterOptions options)
    {
        if (options.ClusterId is { Length: > 0 } and not ClusterOptions.DefaultClusterId)
            return;
        IPEndPoint[] told =
        [
            .. gateways
                .Value.Gateways.Select(gateway => IPEndPoint.Parse(gateway.Authority))
                .Where(gateway => gateway.Port > GatewayOffset),
        ];
        // Where nothing answers at all the silos are still to come, and Orleans' default port is not one of RUM's.
        if (
            told.Length > 0
            && (IsRum() || !told.Any(static gateway => gateway.Port == OrleansGateway || Listens(gateway)))
        )
            options.ClusterId = options.ServiceId = Name;
    }

    /// <summary>Where silos of <c>rum silo run</c> with these gateways take frames.</summary>
    internal static IPEndPoint[] SilosOfGateways(IEnumerable<Uri> gateways) =>
        [
            .. gateways
                .Select(gateway => IPEndPoint.Parse(gateway.Authority))
                .Where(gateway => gateway.Port > GatewayOffset)
                .Select(gateway => new IPEndPoint(gateway.Address, gateway.Port - GatewayOffset)),
        ];

    /// <summary>The gateway of such a silo.</summary>
    internal static Uri GatewayOf(IPEndPoint silo) =>
        new IPEndPoint(silo.Address, silo.Port + GatewayOffset).ToGatewayUri();

    private bool IsRum()
    {
        // Elsewhere the silos cannot be asked, and a program sets its ClusterId itself.
        if (!SupportedPlatform.IsCurrent)
            return false;
        // Silos with keys are silent to who has none, and this program may have its own from its options alone.
        IPEndPoint[] silos = SilosOfGateways(gateways.Value.Gateways);
        ProcessKeys.Use(ClientKey.FileOf(client.Value, silos));
        using var asker = new ControlClient(ProcessKeys.Seal(UdpDriver.Toward(silos)), [.. silos.Select(UdpPeer.From)]);
        return asker.Hello(Patience).Error != RumError.Unavailable;
    }

    private static bool Listens(IPEndPoint gateway)
    {
        using var socket = new Socket(gateway.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            return socket.ConnectAsync(gateway).Wait(Patience);
        }
        catch (AggregateException)
        {
            return false;
        }
    }
}
