using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Serialization.Configuration;
using Rum.Grains.Maps;
using Rum.Grains.Segments;
using Rum.Grains.Sessions;

namespace Rum.Grains.Hosting;

/// <summary>
/// Registers RUM's grain classes. Orleans' code generator is off for this assembly: it would offer them on every silo
/// that references it, including those that do not call AddRum and cannot activate them.
/// </summary>
internal sealed class GrainClasses(IOptions<GrainTypeOptions> types) : IGrainTypeProvider
{
    private static readonly Type[] s_classes =
    [
        typeof(SegmentGrain),
        typeof(SessionGrain),
        typeof(ClusterGrain),
        typeof(MapPartitionGrain),
    ];

    public static void AddTo(IServiceCollection services)
    {
        services.Configure<TypeManifestOptions>(static options =>
            options.InterfaceImplementations.UnionWith(s_classes)
        );
        services.AddSingleton<IGrainTypeProvider, GrainClasses>();
    }

    /// <summary>
    /// Orleans names a grain type after its class without the namespace, so an application's SessionGrain would be
    /// "session" like RUM's. RUM's then becomes "rum.session". Otherwise it keeps the name that older silos use. The
    /// application's class may run on other silos only, but every silo has its interface.
    /// </summary>
    public bool TryGetGrainType(Type type, out GrainType grainType)
    {
        bool taken =
            s_classes.Contains(type)
            && types
                .Value.Classes.Concat(types.Value.Interfaces)
                .Any(other =>
                    other != type && other.Assembly != typeof(ISegmentGrain).Assembly && NameOf(other) == NameOf(type)
                );
        grainType = taken ? GrainType.Create($"rum.{NameOf(type)}") : default;
        return taken;
    }

    private static string NameOf(Type grain)
    {
        string name = (grain.IsInterface ? grain.Name[1..] : grain.Name).ToLowerInvariant();
        return name.EndsWith("grain", StringComparison.Ordinal) ? name[..^"grain".Length] : name;
    }
}
