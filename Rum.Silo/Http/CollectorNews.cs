using Microsoft.Extensions.Logging;

namespace Rum.Silo.Http;

/// <summary>
/// The way to a collector of OpenTelemetry: says once why it takes nothing, and gives up when the process has to end.
/// </summary>
internal sealed partial class CollectorNews(Uri collector, string signal, ILogger logger, CancellationToken end)
    : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
{
    private string _said = "";

    /// <inheritdoc/>
    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, end);
        try
        {
            return Heard(base.Send(request, both.Token));
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            Say(e.Message);
            throw;
        }
    }

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, end);
        try
        {
            return Heard(await base.SendAsync(request, both.Token));
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            Say(e.Message);
            throw;
        }
    }

    private HttpResponseMessage Heard(HttpResponseMessage answer)
    {
        Say(answer.IsSuccessStatusCode ? "" : $"it returned HTTP {(int)answer.StatusCode}");
        return answer;
    }

    private void Say(string trouble)
    {
        bool isNew = Interlocked.Exchange(ref _said, trouble) != trouble;
        if (isNew && trouble.Length > 0)
            LogRefused(signal, collector, trouble);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "No {Signal} reach {Collector}: {Trouble}")]
    private partial void LogRefused(string signal, Uri collector, string trouble);
}
