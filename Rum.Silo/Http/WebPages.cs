using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Rum.FastPath.Linux;

namespace Rum.Silo.Http;

/// <summary>
/// Web pages of a program, behind <see cref="HttpAccess"/>. The web server runs only while it is asked: its timer,
/// which can't be set, looks each second, and would be most of what an idle program does.
/// </summary>
internal sealed class WebPages : IAsyncDisposable
{
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(20),
        HeadersMax = TimeSpan.FromSeconds(10);
    private const int Backlog = 512,
        ConnectionsMax = 128;

    private static readonly Action<ILogger, string, Exception?> LogNotStarted = LoggerMessage.Define<string>(
        LogLevel.Warning,
        new EventId(0, "HttpNotStarted"),
        "closed an HTTP connection because the HTTP server could not start: {Limit}"
    );

    private readonly IPEndPoint _address,
        _bound;
    private readonly ILoggerFactory _loggers;
    private readonly Action<WebApplication> _map;
    private readonly TimeSpan _restsAfter;
    private readonly Socket _listener;
    private readonly CancellationTokenSource _stop = new();
    private readonly OpenConnections _open = new(ConnectionsMax, evicts: true);
    private Task _accepting = Task.CompletedTask;
    private volatile bool _serving;

    /// <summary>
    /// Pages at an address, which <paramref name="map"/> adds; nothing listens before <see cref="StartAsync"/>. A token
    /// that isn't empty must be shown by who reads them.
    /// </summary>
    public WebPages(
        IPEndPoint address,
        string token,
        Action<WebApplication> map,
        ILoggerFactory loggers,
        TimeSpan restsAfter
    )
    {
        _address = address;
        _loggers = loggers;
        _restsAfter = restsAfter;
        // Either wildcard means both families: a silo announces its own address, of whichever it has.
        _bound = ListeningSockets.IsWildcard(address.Address)
            ? new IPEndPoint(ListeningSockets.AllAddresses, address.Port)
            : address;
        _listener = ListeningSockets.For(_bound);
        Access = new HttpAccess(address, token);
        _map = app =>
        {
            app.Use(next => context => _open.TrackAsync(context, next));
            app.Use(next => context => Access.PassAsync(context, next));
            map(app);
        };
    }

    /// <summary>Whether the web server runs, and its timer with it.</summary>
    public bool Serving => _serving;

    internal HttpAccess Access { get; }

    /// <summary>Listens. Throws <see cref="SiloStartException"/> when the address can't be had.</summary>
    public Task StartAsync(CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        try
        {
            _listener.Bind(_bound);
            _listener.Listen(Backlog);
        }
        catch (SocketException e)
        {
            throw new SiloStartException(
                $"cannot listen on HTTP address {_address}: {e.Message}. Choose another with --http, or --http off",
                e
            );
        }
        _accepting = Task.Run(AcceptAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Dispose();
        await _accepting;
        _stop.Dispose();
    }

    // One connection after the other is handed to the server; the first starts it, and when all are closed and none has
    // come for a while it is stopped.
    private async Task AcceptAsync()
    {
        WebApplication? app = null;
        HandedConnections? connections = null;
        Task<Socket> next = NextAsync();
        try
        {
            while (true)
            {
                if (app is not null && await Task.WhenAny(next, Task.Delay(_restsAfter, _stop.Token)) != next)
                {
                    if (_stop.IsCancellationRequested)
                        return;
                    if (_open.Count > 0 || connections!.IsWaiting)
                        continue;
                    await StopAsync(app);
                    (app, connections) = (null, null);
                    _serving = false;
                }
                Socket connection = await next;
                next = NextAsync();
                if (app is null && await TryStartAsync() is { } started)
                    (app, connections, _serving) = (started.App, started.Connections, true);
                if (app is null)
                {
                    connection.Dispose();
                    continue;
                }
                connection.NoDelay = true;
                await connections!.HandAsync(connection, _stop.Token);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // The program stops.
        }
        finally
        {
            if (app is not null)
                await StopAsync(app);
        }
    }

    // Who hangs up before he is taken is nobody's trouble.
    private async Task<Socket> NextAsync()
    {
        while (true)
        {
            try
            {
                return await _listener.AcceptAsync(_stop.Token);
            }
            catch (SocketException) when (!_stop.IsCancellationRequested)
            {
                await Task.Delay(10, _stop.Token);
            }
        }
    }

    // Null: the operating system refused a resource. The next connection tries again.
    private async Task<(WebApplication App, HandedConnections Connections)?> TryStartAsync()
    {
        WebApplication? app = null;
        try
        {
            (app, HandedConnections connections) = Build();
            await app.StartAsync(_stop.Token);
            return (app, connections);
        }
        catch (Exception e) when (ResourceLimits.Explain(e) is { } limit)
        {
            LogNotStarted(_loggers.CreateLogger("Rum.Silo.Http"), limit, null);
            await (app?.DisposeAsync() ?? ValueTask.CompletedTask);
            return null;
        }
    }

    private (WebApplication App, HandedConnections Connections) Build()
    {
        var connections = new HandedConnections(_loggers);
        // Without the files that a web application looks for in the directory it is started in, and watches.
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(_loggers);
        builder.Services.AddRoutingCore();
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.AddServerHeader = false;
                kestrel.Limits.KeepAliveTimeout = IdleMax;
                kestrel.Limits.RequestHeadersTimeout = HeadersMax;
                kestrel.Listen(_address);
            });
        builder.Services.AddSingleton<IConnectionListenerFactory>(new BoundedListeners(connections, _open));
        WebApplication app = builder.Build();
        _map(app);
        return (app, connections);
    }

    private static async Task StopAsync(WebApplication app)
    {
        using var patience = new CancellationTokenSource(StopPatience);
        try
        {
            await app.StopAsync(patience.Token);
        }
        catch (OperationCanceledException)
        {
            // Somebody reads slowly.
        }
        await app.DisposeAsync();
    }

    /// <summary>A page of JSON.</summary>
    public static IResult Json<T>(T value, JsonTypeInfo<T> type, int code = StatusCodes.Status200OK) =>
        Results.Text(JsonSerializer.Serialize(value, type) + "\n", "application/json", statusCode: code);
}
