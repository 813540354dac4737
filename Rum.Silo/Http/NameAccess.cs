using System.Net;
using Microsoft.AspNetCore.Http;
using Rum.FastPath.Linux;
using Rum.Silo.Configuration;

namespace Rum.Silo.Http;

/// <summary>
/// Which of the requests that <see cref="HttpAccess"/> lets through may see names of data, hosts, users and labels.
/// Where the cluster has keys, that takes credentials. Any thread.
/// </summary>
internal sealed class NameAccess(SiloSettings settings)
{
    /// <summary>The dashboard's password where none is set; otherwise empty.</summary>
    public string GeneratedPassword { get; set; } = "";

    /// <summary>
    /// For routes that were open before they had names. The peer's user does not count, because it may be a proxy's.
    /// </summary>
    public bool HasCredentials(HttpRequest request) =>
        settings.KeyFile is null
        || settings.HttpToken.Length > 0
        || HttpAccess.HasPassword(request, settings.Orleans.DashboardPassword)
        || HttpAccess.HasPassword(request, GeneratedPassword);

    /// <summary>For the pages, which admit the same viewers as Orleans' dashboard.</summary>
    public bool Admits(HttpContext context) =>
        HasCredentials(context.Request)
        || (settings.Orleans.DashboardPassword.Length == 0 && IsOwner(context, mayBeLinked: false));

    /// <summary>
    /// Whether the peer is the silo's user or root, who can read its secrets anyway. kubectl port-forward connects as
    /// root. Another site that their browser shows must not act for them, by its own host name or by embedding.
    /// </summary>
    public static bool IsOwner(HttpContext context, bool mayBeLinked)
    {
        HttpRequest request = context.Request;
        bool embedded =
            request.Headers["Sec-Fetch-Site"].ToString() is "cross-site" or "same-site"
            && !(request.Headers["Sec-Fetch-Dest"] == "document" && mayBeLinked);
        if (embedded || !HttpAccess.NamesLoopback(request.Host.Host))
            return false;
        ConnectionInfo connection = context.Connection;
        return connection is { RemoteIpAddress: { } peer, LocalIpAddress: { } own }
            && LoopbackPeer.IsThisUserOrRoot(
                new IPEndPoint(peer, connection.RemotePort),
                new IPEndPoint(own, connection.LocalPort)
            );
    }
}
