using System.Net;
using Orleans.Messaging;
using Rum.Core;
using Rum.Grains;
using Rum.Grains.Carrying;

namespace Rum;

/// <summary>
/// Finds the silos through an Orleans client. The silo that receives a command makes the grain call, and pages and
/// heartbeats go between librum.so and the silos. One for a process; any thread.
/// </summary>
public sealed class OrleansControlPlane : IRumControlPlane
{
    // Longer than the cluster takes to notice a silo that died.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly Func<CancellationToken, Task<IPEndPoint[]>> _findSilos;

    // The program's own machines file is kept then, so that librum.so follows its host names.
    private readonly bool _usesCouncilGateways;
    private IPEndPoint[] _silos = [];
    private string? _directory;

    /// <summary>By a connected client, which it doesn't own.</summary>
    public OrleansControlPlane(IClusterClient client)
    {
        _usesCouncilGateways = client.ServiceProvider.GetService(typeof(CouncilGateways)) is not null;
        _findSilos = async cancellation =>
        {
            var start = new OrleansStart(client.ServiceProvider);
            if (await start.GatewaysUnlessStartedAsync(Patience, cancellation).ConfigureAwait(false) is { } gateways)
                return await FindSilosAsync(gateways, cancellation).ConfigureAwait(false);
            return await FindSilosAsync(client, cancellation).ConfigureAwait(false);
        };
    }

    /// <summary>For a tenant, which has no link to the gateways.</summary>
    internal OrleansControlPlane(IGatewayListProvider gateways)
    {
        _usesCouncilGateways = gateways is CouncilGateways;
        _findSilos = cancellation => FindSilosAsync(gateways, cancellation);
    }

    /// <inheritdoc/>
    /// <exception cref="RumUnavailableException">No grain answered.</exception>
    /// <exception cref="RumConfigurationException">Orleans has not started, or none of its silos has RUM.</exception>
    public async ValueTask<RumClientOptions> PrepareAsync(
        RumClientOptions options,
        CancellationToken cancellationToken = default
    )
    {
        SupportedPlatform.Require("Remote memory");
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (_silos.Length == 0)
            {
                IPEndPoint[] silos = await _findSilos(cancellationToken).ConfigureAwait(false);
                _directory ??= Directory.CreateTempSubdirectory("rum-orleans-").FullName;
                await File.WriteAllLinesAsync(
                        Path.Combine(_directory, "machines.csv"),
                        silos.Select(silo => $"{silo}"),
                        cancellationToken
                    )
                    .ConfigureAwait(false);
                _silos = silos;
            }
            return options with
            {
                Machines = _usesCouncilGateways ? options.Machines : Path.Combine(_directory!, "machines.csv"),
                Silos = _usesCouncilGateways ? options.Silos : null,
            };
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        if (_directory is not null)
            Directory.Delete(_directory, recursive: true);
        _directory = null;
        return ValueTask.CompletedTask;
    }

    private static async Task<IPEndPoint[]> FindSilosAsync(
        IGatewayListProvider gateways,
        CancellationToken cancellation
    )
    {
        await gateways.InitializeGatewayListProvider().WaitAsync(cancellation).ConfigureAwait(false);
        return SiloIds.SilosOfGateways(await gateways.GetGateways().WaitAsync(cancellation).ConfigureAwait(false));
    }

    private static async Task<IPEndPoint[]> FindSilosAsync(IGrainFactory grains, CancellationToken cancellationToken)
    {
        try
        {
            ClusterMembers members = await new GrainRetry(Patience)
                .CallAsync(
                    () => grains.GetGrain<IClusterGrain>(0).MembersAsync(),
                    static reply => reply.Reply,
                    cancellationToken
                )
                .ConfigureAwait(false);
            return [.. members.Members.Where(m => m.Up).Select(m => IPEndPoint.Parse(m.Endpoint))];
        }
        catch (ArgumentException e)
        {
            throw RumErrors.Create(
                RumError.BadConfiguration,
                $"No silo of this Orleans cluster runs RUM ({e.Message}). Call AddRum on a silo, and start it first."
            );
        }
        catch (GrainsUnreachableException e)
        {
            throw RumErrors.Create(
                RumError.Unavailable,
                e.Message + ". Is the Orleans cluster running, and the client connected to it?"
            );
        }
    }
}
