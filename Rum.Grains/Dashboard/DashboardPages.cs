using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Rum.Silo;
using Rum.Silo.Http;

namespace Rum.Grains.Dashboard;

/// <summary>
/// Serves Orleans' dashboard below /dashboard of a silo's HTTP endpoints, with a script that adds RUM's tables to it.
/// It outlives the Orleans hosts whose dashboard it serves. Any thread.
/// </summary>
internal sealed class DashboardPages : IDisposable
{
    private const string Script = "rum-dashboard.js";
    private static readonly TimeSpan HostWaitMax = TimeSpan.FromSeconds(5);

    private readonly SiloNode _node;
    private readonly DashboardLogin _login;
    private readonly Lock _gate = new();
    private TaskCompletionSource<DashboardRoutes> _routes = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Answers for a silo until disposed, and logs the addresses.</summary>
    public DashboardPages(SiloNode node, ILogger log)
    {
        _node = node;
        _login = new DashboardLogin(node.Settings, log);
        node.Names.GeneratedPassword = _login.GeneratedPassword;
        node.Dashboard = AnswerAsync;
    }

    /// <summary>Whether a path is that of the dashboard's only HTML page, or redirects there.</summary>
    public static bool IsIndex(PathString path) =>
        path == "/dashboard" || path == "/dashboard/" || path == "/dashboard/index.html";

    /// <summary>Serves the dashboard of this Orleans host, which called AddDashboard; null while none runs.</summary>
    public void Use(IServiceProvider? services)
    {
        lock (_gate)
        {
            if (_routes.Task.IsCompleted)
                _routes = new(TaskCreationOptions.RunContinuationsAsynchronously);
            if (services is not null)
                _routes.SetResult(new DashboardRoutes(services));
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _node.Dashboard = null;

    private async Task AnswerAsync(HttpContext context)
    {
        HttpResponse response = context.Response;
        if (!_login.Admits(context))
        {
            response.StatusCode = StatusCodes.Status401Unauthorized;
            response.Headers.WWWAuthenticate = HttpAccess.PasswordChallenge;
            await response.WriteAsync(
                "log in as user rum with the dashboard-password, or with the generated one that the silo's log names\n"
            );
        }
        else if (context.Request.Path == "/dashboard")
        {
            // Orleans' own redirect is absolute, and would drop a proxy's prefix.
            response.Redirect($"dashboard/{context.Request.QueryString}");
        }
        else if (context.Request.Path == $"/dashboard/{Script}")
        {
            response.ContentType = "text/javascript; charset=utf-8";
            response.Headers.CacheControl = "no-cache";
            await using Stream script = typeof(DashboardPages).Assembly.GetManifestResourceStream(Script)!;
            await script.CopyToAsync(response.Body, context.RequestAborted);
        }
        else if (await WaitForHostAsync() is not { } routes)
        {
            response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            response.Headers["Refresh"] = "2";
            await response.WriteAsync("Orleans has not joined its cluster yet; the silo's log says why. /rum works.\n");
        }
        else
        {
            await (IsIndex(context.Request.Path) ? AnswerIndexAsync(context, routes) : routes.AnswerAsync(context));
        }
    }

    private async Task<DashboardRoutes?> WaitForHostAsync()
    {
        Task<DashboardRoutes> routes = Volatile.Read(ref _routes).Task;
        await ((Task)routes.WaitAsync(HostWaitMax)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return routes.IsCompleted ? await routes : null;
    }

    private static async Task AnswerIndexAsync(HttpContext context, DashboardRoutes routes)
    {
        HttpResponse response = context.Response;
        context.Request.Headers.AcceptEncoding = default;
        context.Request.Headers.IfNoneMatch = default;
        Stream body = response.Body;
        using var page = new MemoryStream();
        response.Body = page;
        try
        {
            await routes.AnswerAsync(context);
        }
        finally
        {
            response.Body = body;
        }
        string script =
            "<link rel=\"stylesheet\" href=\"../rum/usage.css\">"
            + string.Concat(RumPage.SharedScripts.Select(static it => $"<script src=\"../rum/{it}\"></script>"))
            + $"<script src=\"./{Script}\" data-log-stream=\"{(routes.StreamsLog ? "on" : "off")}\"></script>";
        response.ContentLength = null;
        response.Headers.ETag = default;
        await response.WriteAsync(Encoding.UTF8.GetString(page.ToArray()).Replace("</head>", script + "</head>"));
    }
}
