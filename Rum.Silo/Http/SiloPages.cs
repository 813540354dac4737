using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Rum.FastPath.Linux;
using Rum.Silo.Reporting;

namespace Rum.Silo.Http;

/// <summary>Asks silos for what their own web pages say, from this machine. Any thread.</summary>
/// <param name="token">What they want to be shown; empty for nothing.</param>
/// <param name="patience">How long one may take.</param>
internal sealed class SiloPages(string token, TimeSpan patience) : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { ConnectTimeout = patience, UseProxy = false })
    {
        Timeout = patience,
    };

    /// <summary>Why a silo can't be asked from a machine with this boot id; empty where it can be.</summary>
    public static string WhyNot(SiloReport silo, string host)
    {
        if (silo.State == "left")
            return "it has left the cluster";
        if (silo.Http.Length == 0)
            return "its HTTP endpoints are off (--http off)";
        return new Uri(silo.Http).IsLoopback && silo.HostId != host
            ? "its HTTP endpoints listen on loopback only (--http)"
            : "";
    }

    /// <summary>One page of a silo, or null and why it can't be had.</summary>
    public async Task<(T? Page, string Missing)> GetAsync<T>(
        SiloReport silo,
        string path,
        JsonTypeInfo<T> type,
        CancellationToken cancellation
    )
        where T : class
    {
        if (WhyNot(silo, BootId.Value) is { Length: > 0 } why)
            return (null, why);
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(new Uri(silo.Http), path));
            if (token.Length > 0)
                request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
            using HttpResponseMessage response = await _http.SendAsync(request, cancellation);
            if (response.StatusCode == HttpStatusCode.Unauthorized)
                return (null, "its HTTP endpoints require a token (RUM_SILO_HTTP_TOKEN)");
            if (!response.IsSuccessStatusCode)
                return (null, $"it returned HTTP {(int)response.StatusCode}");
            await using Stream body = await response.Content.ReadAsStreamAsync(cancellation);
            return (await JsonSerializer.DeserializeAsync(body, type, cancellation), "");
        }
        catch (Exception e)
            when (e is HttpRequestException or JsonException or OperationCanceledException
                && !cancellation.IsCancellationRequested
            )
        {
            return (null, "it does not answer");
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();
}
