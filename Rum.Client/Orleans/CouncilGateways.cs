using System.Net;
using Microsoft.Extensions.Options;
using Orleans.Messaging;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;
using Rum.Session;

namespace Rum;

/// <summary>The gateways of the active silos in the membership table on the council.</summary>
internal sealed class CouncilGateways : IGatewayListProvider, IDisposable
{
    private static readonly TimeSpan NamePatience = TimeSpan.FromSeconds(30);

    private readonly RumClientOptions _options;
    private readonly SiloAddresses _silos;
    private readonly CouncilAsker _council;

    public CouncilGateways(IOptions<RumClientOptions> options)
    {
        _options = options.Value;
        SupportedPlatform.Require("UseRumClustering");
        using var machines = new MachinesPath(_options);
        _silos = ReadSilos(machines.Path ?? Environment.GetEnvironmentVariable("RUM_MACHINES"));
        _council = new CouncilAsker(_silos);
    }

    /// <summary>The silos of the machines file.</summary>
    public IReadOnlyList<IPEndPoint> Silos => _silos.Current;

    /// <inheritdoc/>
    public TimeSpan MaxStaleness => TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public bool IsUpdatable => true;

    /// <inheritdoc/>
    public Task InitializeGatewayListProvider() => Task.CompletedTask;

    /// <inheritdoc/>
    public Task<IList<Uri>> GetGateways() => GetGatewaysAsync(default);

    /// <inheritdoc/>
    public async Task<IList<Uri>> GetGatewaysAsync(CancellationToken cancellationToken)
    {
        // A silo of this machine that is still starting has not left its key yet.
        if (ProcessKeys.Policy is null)
            ProcessKeys.Use(ClientKey.FileOf(_options, Silos));
        CouncilAnswer? answer = await _council
            .AskAsync(new ListGateways(), default, generation: 0, cancellationToken)
            .ConfigureAwait(false);
        // Orleans retries a connection that fails with this exception, and the silos may be starting.
        return answer is GatewaysAnswer { Gateways: { Count: > 0 } gateways }
            ? [.. gateways.Select(static gateway => new Uri(gateway))]
            : throw new Orleans.Runtime.SiloUnavailableException(WhyNone(answer));
    }

    /// <inheritdoc/>
    public void Dispose() => _council.Dispose();

    private static SiloAddresses ReadSilos(string? path)
    {
        if (string.IsNullOrEmpty(path))
            return new SiloAddresses([new IPEndPoint(IPAddress.Loopback, Endpoint.DefaultPort)]);
        string error;
        try
        {
            MachinesFile? file = HostNames.Read(path, NamePatience, Console.Error.WriteLine, out error);
            if (file is { Machines.Count: > 0 })
                return SiloAddresses.Of(file);
            error = file is null ? error : HostNames.WithoutAddress(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            error = $"cannot read the machines file: {e.Message}";
        }
        throw RumErrors.Create(RumError.BadConfiguration, error);
    }

    private string WhyNone(CouncilAnswer? answer) =>
        answer switch
        {
            null => $"No RUM silo answers at {string.Join(", ", Silos)}. {ProcessKeys.Hint}",
            GatewaysAnswer => "The council lists no Orleans gateway. Check that rum cluster plane shows orleans with "
                + "clustering council.",
            _ => $"The council refused to list its gateways: {answer.Message}",
        };
}
