using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Rum.Tests.Web;

/// <summary>A reverse proxy that serves a silo below a path prefix, and rewrites nothing in its answers.</summary>
internal sealed class PrefixProxy(int target) : IAsyncDisposable
{
    private const string Prefix = "/ops/memory";

    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });
    private readonly string _origin = $"http://127.0.0.1:{Ports.Free()}";
    private WebApplication? _app;

    public string Address => _origin + Prefix;

    public Task StartAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls(_origin);
        _app = builder.Build();
        _app.Map(new PathString(Prefix), below => below.Run(ForwardAsync));
        return _app.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        if (_app is not null)
            await _app.DisposeAsync();
    }

    private async Task ForwardAsync(HttpContext context)
    {
        string address = $"http://127.0.0.1:{target}{context.Request.Path}{context.Request.QueryString}";
        using HttpResponseMessage answer = await _http.GetAsync(address, context.RequestAborted);
        context.Response.StatusCode = (int)answer.StatusCode;
        context.Response.ContentType = answer.Content.Headers.ContentType?.ToString();
        context.Response.Headers.Location = answer.Headers.Location?.OriginalString;
        await answer.Content.CopyToAsync(context.Response.Body, context.RequestAborted);
    }
}
