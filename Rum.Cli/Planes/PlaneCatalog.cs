using Microsoft.Extensions.Logging;
using Rum.Silo;
using Rum.Silo.Configuration;

namespace Rum.Cli.Planes;

/// <summary>
/// The planes that this build has. Orleans' part of this class is in a folder that is only compiled where its packages
/// restore; a partial method without a body is no call.
/// </summary>
internal static partial class PlaneCatalog
{
    /// <summary>What to say where Orleans is asked for and not built in.</summary>
    public const string NoOrleans =
        "this build has no Orleans, because its packages could not be restored. "
        + "Rebuild with access to them, or use --plane static";

    /// <summary>Whether Orleans is built in.</summary>
    public static bool HasOrleans => Maker is not null;

    private static Func<SiloNode, ILoggerFactory, IPlane>? Maker
    {
        get
        {
            Func<SiloNode, ILoggerFactory, IPlane>? make = null;
            FindOrleans(ref make);
            return make;
        }
    }

    /// <summary>Why a silo cannot run Orleans, starting with the setting at fault; null if it can.</summary>
    public static string? Objection(SiloSettings settings)
    {
        if (!HasOrleans)
            return $"plane: {NoOrleans}";
        if (settings.Self.Port + OrleansSettings.GatewayOffset > 65535)
        {
            return $"self: port {settings.Self.Port} is too high for the orleans plane, whose gateway "
                + $"uses that port + {OrleansSettings.GatewayOffset}";
        }
        if (settings.Orleans.TlsCertificate.Length == 0)
            return null;
        string wrong =
            "this build has no TLS for Orleans, because Microsoft.Orleans.Connections.Security could not be restored";
        CheckTls(settings.Orleans, ref wrong);
        return wrong.Length > 0 ? $"tls-certificate: {wrong}" : null;
    }

    /// <summary>The Orleans plane of a silo against which there is no <see cref="Objection"/>.</summary>
    public static IPlane MakeOrleans(SiloNode node, ILoggerFactory loggers) => Maker!(node, loggers);

    static partial void FindOrleans(ref Func<SiloNode, ILoggerFactory, IPlane>? make);

    static partial void CheckTls(OrleansSettings settings, ref string wrong);
}
