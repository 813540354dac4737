using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Rum.Grains.Tests.InProcess;

/// <summary>What UseKubernetesHosting calls of an API server: get, patch, list and watch pods.</summary>
internal sealed class KubernetesApi : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly CancellationTokenSource _stop = new();

    private KubernetesApi(string[] pods)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRoutingCore();
        builder.WebHost.UseKestrelCore().UseUrls(Address);
        _app = builder.Build();
        _app.MapMethods("/api/v1/namespaces/test/pods/{name}", ["GET", "PATCH"], (string name) =>
        {
            Asked.Add(name);
            return pods.Contains(name) ? Results.Json(Pod(name)) : Results.NotFound();
        });
        _app.MapGet("/api/v1/namespaces/test/pods", async (HttpContext context) =>
        {
            if (context.Request.Query["watch"] != "true")
            {
                await context.Response.WriteAsJsonAsync(
                    new
                    {
                        kind = "PodList",
                        apiVersion = "v1",
                        items = pods.Select(Pod),
                    }
                );
                return;
            }
            await context.Response.StartAsync();
            await Task.Delay(Timeout.Infinite, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        });
    }

    public string Address { get; } = $"http://127.0.0.1:{Ports.Free()}";

    /// <summary>The pods that were asked for by name.</summary>
    public ConcurrentBag<string> Asked { get; } = [];

    public static async Task<KubernetesApi> StartAsync(params string[] pods)
    {
        var api = new KubernetesApi(pods);
        await api._app.StartAsync();
        return api;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _app.DisposeAsync();
        _stop.Dispose();
    }

    private static object Pod(string name) =>
        new
        {
            kind = "Pod",
            apiVersion = "v1",
            metadata = new { name },
        };
}
