using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Rum;

/// <summary>
/// Orleans passes a grain's exception to its caller only if the exception's namespace is listed. This lists RUM's where
/// the application has Orleans, on which the library must not depend. Rum.Client compiles this file too.
/// </summary>
internal static class GrainExceptions
{
    private const string Options = "Orleans.Serialization.ExceptionSerializationOptions, Orleans.Serialization",
        Configurator = $"Microsoft.Extensions.Options.IConfigureOptions`1[[{Options}]], Microsoft.Extensions.Options";

    internal static void Allow(IServiceCollection services)
    {
        if (Type.GetType(Options)?.GetProperty("SupportedNamespacePrefixes") is not { } prefixes)
            return;
        services.AddSingleton(
            Type.GetType(Configurator)!,
            new ConfigureOptions<object>(options => ((ISet<string>)prefixes.GetValue(options)!).Add(nameof(Rum)))
        );
    }
}
