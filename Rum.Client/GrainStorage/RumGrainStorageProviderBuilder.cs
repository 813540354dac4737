using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Hosting;
using Orleans.Providers;
using Orleans.Runtime;
using Orleans.Storage;
using Rum;

[assembly: RegisterProvider("Rum", "GrainStorage", "Silo", typeof(RumGrainStorageProviderBuilder))]

namespace Rum;

/// <summary>Adds the provider of a section <c>Orleans:GrainStorage:NAME</c> whose ProviderType is Rum.</summary>
internal sealed class RumGrainStorageProviderBuilder : IProviderBuilder<ISiloBuilder>
{
    private const string SerializerKey = "SerializerKey";

    private static readonly string[] Keys =
    [
        "ProviderType",
        SerializerKey,
        nameof(RumGrainStorageOptions.VerifyState),
        nameof(RumGrainStorageOptions.Map),
        .. typeof(RumSharedMapOptions).GetProperties().Select(static property => property.Name),
    ];

    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        name ??= ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME;
        builder
            .AddRumGrainStorage(name)
            .Services.AddOptions<RumGrainStorageOptions>(name)
            .Configure<IServiceProvider>((options, services) => Read(configurationSection, options, services));
    }

    // The map's options stand in the section itself, or below Map as they do in code.
    private static void Read(IConfigurationSection section, RumGrainStorageOptions options, IServiceProvider services)
    {
        foreach (IConfigurationSection setting in section.GetChildren())
            if (!Keys.Contains(setting.Key, StringComparer.OrdinalIgnoreCase))
                throw new OrleansConfigurationException(
                    $"{setting.Path} is not a setting of RUM's grain storage. Use one of: {string.Join(", ", Keys)}."
                );
        section.Bind(options.Map);
        section.GetSection(nameof(options.Map)).Bind(options.Map, static it => it.ErrorOnUnknownConfiguration = true);
        options.VerifyState = section.GetValue(nameof(options.VerifyState), options.VerifyState);
        if (section[SerializerKey] is { Length: > 0 } key)
            options.GrainStorageSerializer = services.GetRequiredKeyedService<IGrainStorageSerializer>(key);
    }
}
