namespace Rum.Core.Serialization;

/// <summary>
/// Orleans passes a grain's exception to its caller only if the exception's namespace is listed. This lists RUM's where
/// the application has Orleans, on which the clients must not depend.
/// </summary>
internal static class GrainExceptions
{
    private const string Options = "Orleans.Serialization.ExceptionSerializationOptions, Orleans.Serialization",
        Configurator = $"Microsoft.Extensions.Options.IConfigureOptions`1[[{Options}]], Microsoft.Extensions.Options";

    /// <summary>The service that configures Orleans' options, and what it must do; null without Orleans.</summary>
    internal static (Type Service, Action<object> Configure)? Setup() =>
        Type.GetType(Options)?.GetProperty("SupportedNamespacePrefixes") is { } prefixes
            ? (Type.GetType(Configurator)!, options => ((ISet<string>)prefixes.GetValue(options)!).Add(nameof(Rum)))
            : null;
}
