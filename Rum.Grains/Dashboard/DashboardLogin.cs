using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Rum.FastPath.Keys;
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

    /// <summary>Empty unless the password was generated.</summary>
    public string GeneratedPassword => _generated ? _password! : "";

    /// <summary>Whether a request that <see cref="HttpAccess"/> let through may see the dashboard.</summary>
    public bool Admits(HttpContext context) =>
        _password is null
        || HttpAccess.HasPassword(context.Request, _password)
        || (_generated && NameAccess.IsOwner(context, DashboardPages.IsIndex(context.Request.Path)));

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
