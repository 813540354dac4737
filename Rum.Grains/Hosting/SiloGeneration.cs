using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Rum.Grains.Hosting;

/// <summary>
/// Keeps the generations of a silo's Orleans hosts rising. Orleans takes them from the clock, and stops a host that
/// finds a higher one at its address, as it does after the clock was set back. One task at a time.
/// </summary>
internal sealed class SiloGeneration
{
    private int _min;

    /// <summary>Makes a host's generation at least what has been learned.</summary>
    public void AddTo(IServiceCollection services)
    {
        if (_min == 0)
            return;
        int min = _min;
        Type orleans = services.Last(static it => it.ServiceType == typeof(ILocalSiloDetails)).ImplementationType!;
        services.Replace(
            ServiceDescriptor.Singleton<ILocalSiloDetails>(provider => new Details(
                (ILocalSiloDetails)ActivatorUtilities.CreateInstance(provider, orleans),
                min
            ))
        );
    }

    /// <summary>Learns from a host after its start. True if its table lists a higher generation.</summary>
    public bool LearnFrom(IServiceProvider host)
    {
        SiloAddress own = host.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        int highest = host.GetRequiredService<IClusterMembershipService>()
            .CurrentSnapshot.Members.Keys.Where(silo => silo.Endpoint.Equals(own.Endpoint))
            .Append(own)
            .Max(static silo => silo.Generation);
        _min = highest + 1;
        return highest > own.Generation;
    }

    private sealed class Details(ILocalSiloDetails orleans, int min) : ILocalSiloDetails
    {
        public string Name => orleans.Name;

        public string ClusterId => orleans.ClusterId;

        public string DnsHostName => orleans.DnsHostName;

        public SiloAddress SiloAddress { get; } =
            SiloAddress.New(orleans.SiloAddress.Endpoint, Math.Max(orleans.SiloAddress.Generation, min));

        public SiloAddress GatewayAddress => orleans.GatewayAddress;
    }
}
