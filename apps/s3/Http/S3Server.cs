using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Rum.S3.Authorization;
using Rum.S3.Operations;
using Rum.S3.Routing;
using Rum.S3.Signing;
using Rum.S3.Store;
using Rum.Silo.Http;

namespace Rum.S3.Http;

/// <summary>
/// Listens to clients: finds out who asks for what, lets it be done, and puts errors into S3's words.
/// </summary>
internal sealed class S3Server : IAsyncDisposable
{
    private const int SqliteFull = 13,
        HeaderBytesMax = 64 << 10,
        LineBytesMax = 16 << 10,
        AheadBytesMax = 256 << 10,
        ConnectionsMax = 4096;

    private readonly ObjectStore _store;
    private readonly OperationTable _operations;
    private readonly SignatureV4 _signatures;
    private readonly SignatureV2 _oldSignatures;
    private readonly Access _access;
    private readonly Keyring _keys;
    private readonly UserOperations _users;
    private readonly IReadOnlyList<string> _domains;
    private readonly ILogger _logger;
    private readonly WebApplication _app;

    public S3Server(
        IPEndPoint address,
        X509Certificate2? certificate,
        string region,
        IReadOnlyList<string> domains,
        ObjectStore store,
        Keyring keys,
        ILoggerFactory loggers
    )
    {
        (_store, _domains, _logger) = (store, domains, loggers.CreateLogger("Rum.S3"));
        _signatures = new SignatureV4(keys.Find, TimeProvider.System);
        _oldSignatures = new SignatureV2(keys.Find, TimeProvider.System);
        _access = new Access(store);
        _keys = keys;
        _users = new UserOperations(store, keys);
        TimeProvider time = TimeProvider.System;
        var objects = new ObjectOperations(store, _access, time);
        var forms = new FormOperations(objects, _access, _signatures, _oldSignatures, time);
        _operations = new OperationTable([
            .. ObjectRoutes.Of(objects, forms, new PartOperations(store, time)),
            .. BucketRoutes.Of(
                new BucketOperations(store, region, time),
                new ListOperations(store),
                new SettingOperations(store)
            ),
        ]);
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(loggers);
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.AddServerHeader = false;
                KestrelServerLimits limits = kestrel.Limits;
                limits.MaxRequestBodySize = null;
                // So much is read ahead of what a client takes, and of what the silos do.
                limits.MaxResponseBufferSize = limits.MaxRequestBufferSize = AheadBytesMax;
                limits.MaxRequestLineSize = LineBytesMax;
                limits.MaxRequestHeadersTotalSize = HeaderBytesMax;
                // A header's bytes are its letters, so that signatures and metadata come through whatever they are in.
                kestrel.RequestHeaderEncodingSelector = static _ => Encoding.Latin1;
                kestrel.ResponseHeaderEncodingSelector = static _ => Encoding.Latin1;
                kestrel.Listen(address, listen =>
                {
                    listen.Protocols = HttpProtocols.Http1;
                    if (certificate is not null)
                        listen.UseHttps(certificate);
                });
            });
        // Kestrel has added its own before; the last one counts.
        builder.Services.AddSingleton<IMemoryPoolFactory<byte>>(new BlockPool());
        var open = new OpenConnections(ConnectionsMax, evicts: true);
        builder.Services.RemoveAll<IConnectionListenerFactory>();
        builder.Services.AddSingleton<IConnectionListenerFactory>(services => new BoundedListeners(
            new SocketTransportFactory(services.GetRequiredService<IOptions<SocketTransportOptions>>(), loggers),
            open
        ));
        _app = builder.Build();
        _app.Use(next => http => open.TrackAsync(http, next));
        _app.Run(HandleAsync);
    }

    /// <summary>Listens.</summary>
    public Task StartAsync(CancellationToken stop) => _app.StartAsync(stop);

    /// <summary>Lets what is under way end, and no more in.</summary>
    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
    }

    private async Task HandleAsync(HttpContext http)
    {
        string id = _store.Counters.Request().ToString("x16", System.Globalization.CultureInfo.InvariantCulture);
        http.Response.Headers["x-amz-request-id"] = id;
        if (http.Request.ContentLength == 0)
            CloseIfContinueIsExpected(http);
        try
        {
            if (await Page.TryAnswerAsync(http))
                return;
            await _store.ConfirmAsync(http.RequestAborted);
            var request = new S3Request(http, _domains) { Keys = _keys };
            await HandleAsync(request);
        }
        catch (Exception e) when (http.RequestAborted.IsCancellationRequested && e is not OutOfMemoryException)
        {
            // Nobody is there to hear of it.
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            S3Error error = ErrorOf(e);
            _store.Counters.Refuse(error.Status);
            await RefuseAsync(http, error, id);
        }
    }

    private async Task HandleAsync(S3Request request)
    {
        HttpContext http = request.Http;
        if (http.Request.Headers.Origin.ToString() is { Length: > 0 } origin && request.Bucket.Length > 0)
        {
            bool isQuestion = request.Method == "OPTIONS";
            string method = isQuestion ? http.Request.Headers.AccessControlRequestMethod.ToString() : request.Method;
            string? rules = _store.Metadata.Read(tables =>
                tables.TryBucket(request.Bucket) is { } bucket ? tables.Setting(bucket, SettingOperations.Cors) : null
            );
            bool allowed =
                rules is not null
                && CorsRules
                    .Parse(XmlText.Read(rules))
                    .TryAllow(http.Response.Headers, origin, method, http.Request.Headers.AccessControlRequestHeaders);
            if (isQuestion)
                _ = allowed ? true : throw S3Error.AccessDenied("CORSResponse: This CORS request is not allowed.");
            if (isQuestion)
                return;
        }
        if (request.Method == "OPTIONS" && request.Bucket.Length > 0)
            throw new S3Error(400, "BadRequest", "A CORS preflight request needs an Origin header.");
        // Version 4 signs such parameters with the query, version 2 with the headers.
        bool isV4 = SignatureV4.IsInHeader(request) || SignatureV4.IsInQuery(request);
        if (!isV4)
            request.TakeHeadersFromQuery();
        request.Caller =
            SignatureV4.IsInHeader(request) ? _signatures.CheckHeader(request)
            : SignatureV4.IsInQuery(request) ? _signatures.CheckQuery(request)
            : SignatureV2.IsInHeader(request) ? _oldSignatures.CheckHeader(request)
            : SignatureV2.IsInQuery(request) ? _oldSignatures.CheckQuery(request)
            : request.Header("Authorization") is null ? null
            : throw S3Error.InvalidRequest(
                "The authorization mechanism you have provided is not supported. Please use AWS4-HMAC-SHA256."
            );
        if (isV4)
            request.TakeHeadersFromQuery();
        if (request.Bucket == UserOperations.Place)
        {
            await _users.RunAsync(request);
            return;
        }
        Operation operation = request.Operation = _operations.Find(request);
        if (
            SignatureV2.IsInQuery(request)
            && operation.Subresource is not ("" or OperationTable.ListType)
            && !SignatureV2.Covers(operation.Subresource)
        )
            throw S3Error.AccessDenied(
                $"Signature version 2 does not sign ?{operation.Subresource}. Use signature version 4."
            );
        RequestFilter.Apply(request);
        _access.Authorize(request, request.Key, operation.Permission);
        await operation.RunAsync(request);
    }

    private S3Error ErrorOf(Exception e)
    {
        Exception cause = e is UncertainCommitException { InnerException: { } inner } ? inner : e;
        if (cause is SqliteException && _store.DatabaseFailure is { } failure)
            cause = failure;
        switch (cause)
        {
            case S3Error error:
                return error;
            case OutOfRemoteMemoryException or SqliteException { SqliteErrorCode: SqliteFull }:
                return S3Error.Full(cause.Message);
            case Microsoft.AspNetCore.Http.BadHttpRequestException bad:
                return new S3Error(
                    bad.StatusCode,
                    bad.StatusCode == StatusCodes.Status408RequestTimeout ? "RequestTimeout" : "InvalidRequest",
                    bad.Message
                );
            case RumException or StaleException:
                S3Log.Unavailable(_logger, cause.Message);
                return new S3Error(503, "ServiceUnavailable", cause.Message);
            default:
                S3Log.Failed(_logger, e);
                return new S3Error(
                    500,
                    "InternalError",
                    "We encountered an internal error. Please try again. The server's log has details."
                );
        }
    }

    // For answers that may come without "100 Continue", which Kestrel sends only when a body is read. botocore keeps
    // the status of such an answer for the connection's next upload, which then hangs, or seems to have succeeded.
    private static void CloseIfContinueIsExpected(HttpContext http)
    {
        if (http.Request.Headers.Expect.Count > 0)
            http.Response.Headers.Connection = "close";
    }

    private static async Task RefuseAsync(HttpContext http, S3Error error, string id)
    {
        if (http.Response.HasStarted)
        {
            // What was sent can't be taken back: the client sees that the rest is missing.
            http.Abort();
            return;
        }
        foreach (
            string name in (string[])["Content-Length", "Content-Range", "ETag", "Last-Modified", "Content-Encoding"]
        )
            http.Response.Headers.Remove(name);
        CloseIfContinueIsExpected(http);
        using var xml = new XmlAnswer("Error", plain: true);
        xml.Add("Code", error.Code)
            .Add("Message", error.Message)
            .Add("Resource", http.Request.Path.Value)
            .Add("RequestId", id)
            .Add("HostId", "rum-s3");
        await xml.SendAsync(http.Response, error.Status);
    }
}
