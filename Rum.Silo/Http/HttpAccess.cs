using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Rum.Silo.Http;

/// <summary>
/// Who may read the web pages. /health is for everybody who reaches it. The rest: with a token only who shows it
/// (Authorization: Bearer, or once as ?token=, which becomes a cookie); without one, at the loopback, only who calls
/// this machine by a loopback name, so that a web page elsewhere can't read them through a name that it points here.
/// </summary>
internal sealed class HttpAccess(IPEndPoint address, string token)
{
    /// <summary>Makes a browser ask for user and password, once for all pages.</summary>
    public const string PasswordChallenge = "Basic realm=\"rum\", charset=\"UTF-8\"";

    private const string Cookie = "rum_token";
    private readonly byte[] _token = Encoding.UTF8.GetBytes(token);

    /// <summary>
    /// Not null: where a token is required, user rum may log in with the token as its password, or with this unless it
    /// is empty. Set before the first request.
    /// </summary>
    public string? Password { get; set; }

    /// <summary>Whether a request logs in as user rum with a password, by HTTP Basic authentication.</summary>
    public static bool HasPassword(HttpRequest request, string password)
    {
        string header = request.Headers.Authorization.ToString();
        byte[] login = new byte[header.Length];
        // Comparing hashes takes the same time for every length.
        return password.Length > 0
            && header.StartsWith("Basic ", StringComparison.OrdinalIgnoreCase)
            && Convert.TryFromBase64String(header["Basic ".Length..].Trim(), login, out int length)
            && CryptographicOperations.FixedTimeEquals(
                SHA256.HashData(login.AsSpan(0, length)),
                SHA256.HashData(Encoding.UTF8.GetBytes("rum:" + password))
            );
    }

    /// <summary>Lets a request through, or answers it.</summary>
    public async Task PassAsync(HttpContext context, RequestDelegate next)
    {
        HttpRequest request = context.Request;
        if (request.Path.StartsWithSegments("/health"))
        {
            await next(context);
        }
        else if (_token.Length == 0)
        {
            if (!IPAddress.IsLoopback(address.Address) || NamesLoopback(request.Host.Host))
                await next(context);
            else
                await RefuseAsync(
                    context,
                    StatusCodes.Status421MisdirectedRequest,
                    "use the host name 127.0.0.1 or localhost\n"
                );
        }
        else if (request.Query.TryGetValue("token", out var asked) && IsRight(asked.ToString()))
        {
            context.Response.Cookies.Append(
                Cookie,
                asked.ToString(),
                new CookieOptions
                {
                    HttpOnly = true,
                    SameSite = SameSiteMode.Strict,
                    Path = "/",
                }
            );
            // Relative, because a proxy may have removed a prefix.
            context.Response.Redirect("./" + request.Path.ToUriComponent().Split('/')[^1]);
        }
        else if (
            IsRight(Bearer(request))
            || IsRight(request.Cookies[Cookie] ?? "")
            || (Password is not null && (HasPassword(request, token) || HasPassword(request, Password)))
        )
        {
            await next(context);
        }
        else
        {
            context.Response.Headers.WWWAuthenticate = Password is null
                ? "Bearer"
                : new StringValues(["Bearer", PasswordChallenge]);
            await RefuseAsync(
                context,
                StatusCodes.Status401Unauthorized,
                "a token is required: send Authorization: Bearer TOKEN, or open /rum?token=TOKEN once "
                    + "in a browser (setting http-token)\n"
            );
        }
    }

    /// <summary>Whether a Host header names this machine, at any port.</summary>
    public static bool NamesLoopback(string host) =>
        host == "localhost" || (IPAddress.TryParse(host.Trim('[', ']'), out IPAddress? ip) && IPAddress.IsLoopback(ip));

    private static string Bearer(HttpRequest request)
    {
        string header = request.Headers.Authorization.ToString();
        return header.StartsWith("Bearer ", StringComparison.Ordinal) ? header[7..] : "";
    }

    private bool IsRight(string shown) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(shown), _token);

    private static Task RefuseAsync(HttpContext context, int code, string why)
    {
        context.Response.StatusCode = code;
        return context.Response.WriteAsync(why);
    }
}
