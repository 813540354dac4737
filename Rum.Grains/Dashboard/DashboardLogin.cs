using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Rum.FastPath.Keys;
using Rum.Grains.Hosting;
using Rum.Silo.Configuration;
using Rum.Silo.Http;

namespace Rum.Grains.Dashboard;

/// <summary>
/// Who may open Orleans' dashboard. With an HTTP token, whoever may open /rum: <see cref="HttpAccess"/> has checked the
/// token or the password. Without a token it takes the password, which is generated if none is set. Any thread.
/// </summary>
internal sealed partial class DashboardLogin
{
    private readonly string? _password;
    private readonly bool _generated;

    /// <summary>Logs the addresses of both pages, and where a generated password is.</summary>
    public DashboardLogin(SiloSettings settings, ILogger log)
    {
        if (settings.Http is null)
            return;
        LogAddresses(log, settings.HttpUrl);
        if (settings.HttpToken.Length > 0)
            return;
        _password = settings.Orleans.DashboardPassword;
        if (_password.Length > 0)
            return;
        (_password, _generated) = (Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8)), true);
        LogPassword(log, settings.KeyFile is null ? _password : Deposit(settings, _password));
    }

    /// <summary>Whether a request that <see cref="HttpAccess"/> let through may see the dashboard.</summary>
    public bool Admits(HttpContext context) =>
        _password is null || HttpAccess.HasPassword(context.Request, _password) || (_generated && IsOwner(context));

    // The silo's user and root can read a generated password anyway. kubectl port-forward connects as root. Another
    // site that their browser shows must not act for them, whether by its own host name or by embedding an address.
    private static bool IsOwner(HttpContext context)
    {
        HttpRequest request = context.Request;
        bool embedded =
            request.Headers["Sec-Fetch-Site"].ToString() is "cross-site" or "same-site"
            && !(request.Headers["Sec-Fetch-Dest"] == "document" && DashboardPages.IsIndex(request.Path));
        if (embedded || !HttpAccess.NamesLoopback(request.Host.Host))
            return false;
        ConnectionInfo connection = context.Connection;
        IDictionary<object, object?> known = context.Features.Get<IConnectionItemsFeature>()?.Items ?? context.Items;
        // Looked up once for a connection: the kernel's table lists every socket of the machine.
        if (!known.TryGetValue(typeof(DashboardLogin), out object? owner))
            known[typeof(DashboardLogin)] = owner =
                connection is { RemoteIpAddress: { } peer, LocalIpAddress: { } own }
                && LoopbackPeer.IsThisUserOrRoot(
                    new IPEndPoint(peer, connection.RemotePort),
                    new IPEndPoint(own, connection.LocalPort)
                );
        return owner is true;
    }

    // The log of a silo with keys holds no secret.
    private static string Deposit(SiloSettings settings, string password) =>
        NearbyKeys.TryOfferPassword(settings.Self, password) is { } file
            ? $"in {file}"
            : "to be set by RUM_SILO_DASHBOARD_PASSWORD";

    [LoggerMessage(880, LogLevel.Information, "status page: {Url}/rum, Orleans dashboard: {Url}/dashboard/")]
    private static partial void LogAddresses(ILogger log, string url);

    [LoggerMessage(
        350,
        LogLevel.Information,
        "other users and machines log in to the dashboard as user rum, password {Password}"
    )]
    private static partial void LogPassword(ILogger log, string password);
}
