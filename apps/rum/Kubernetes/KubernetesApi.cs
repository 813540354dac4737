using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Rum.Cli.Kubernetes;

/// <summary>The Kubernetes API server, for the namespace and with the service account of this pod.</summary>
internal sealed class KubernetesApi : IDisposable
{
    /// <summary>The directory with the service account's token, namespace and certificate authority.</summary>
    public const string AccountDirectory = "/var/run/secrets/kubernetes.io/serviceaccount";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly HttpClient _http;
    private readonly string _account,
        _namespace;

    private KubernetesApi(Uri server, string account)
    {
        _account = account;
        _namespace = File.ReadAllText(Path.Combine(account, "namespace")).Trim();
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        trust.CustomTrustStore.ImportFromPemFile(Path.Combine(account, "ca.crt"));
        var handler = new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = trust } };
        _http = new HttpClient(handler) { BaseAddress = server, Timeout = Timeout };
    }

    /// <summary>Connects as the variables and files of a pod specify.</summary>
    public static KubernetesApi InCluster(string account)
    {
        string? host = Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST");
        if (
            string.IsNullOrEmpty(host)
            || !int.TryParse(Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_PORT"), out int port)
        )
            throw new KubernetesException("KUBERNETES_SERVICE_HOST is not set; run this command in a pod");
        if (!File.Exists(Path.Combine(account, "token")))
            throw new KubernetesException($"{account} has no token; set automountServiceAccountToken: true in the pod");
        return new KubernetesApi(new UriBuilder(Uri.UriSchemeHttps, host, port).Uri, account);
    }

    /// <summary>An object or a list; null if it does not exist.</summary>
    /// <param name="group">Such as "api/v1" or "apis/apps/v1".</param>
    public Task<JsonNode?> GetAsync(string group, string resource, CancellationToken cancellation) =>
        SendAsync(HttpMethod.Get, group, resource, null, cancellation);

    /// <summary>The items of a list.</summary>
    public async Task<IEnumerable<JsonNode>> ListAsync(string group, string resource, CancellationToken cancellation) =>
        Items((await GetAsync(group, resource, cancellation))?["items"]);

    /// <summary>Creates an object, and returns it as it was stored.</summary>
    public async Task<JsonNode> CreateAsync(
        string group,
        string resource,
        JsonNode body,
        CancellationToken cancellation
    ) =>
        await SendAsync(HttpMethod.Post, group, resource, body, cancellation)
        ?? throw new KubernetesException($"the namespace {_namespace} does not exist");

    /// <summary>The elements of an array that may be absent.</summary>
    public static IEnumerable<JsonNode> Items(JsonNode? array) => (array as JsonArray ?? []).OfType<JsonNode>();

    public void Dispose() => _http.Dispose();

    private async Task<JsonNode?> SendAsync(
        HttpMethod method,
        string group,
        string resource,
        JsonNode? body,
        CancellationToken cancellation
    )
    {
        using var request = new HttpRequestMessage(method, $"{group}/namespaces/{_namespace}/{resource}");
        if (body is not null)
            request.Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        try
        {
            // The kubelet rotates the token.
            string token = await File.ReadAllTextAsync(Path.Combine(_account, "token"), cancellation);
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token.Trim());
            using HttpResponseMessage response = await _http.SendAsync(request, cancellation);
            if (response.IsSuccessStatusCode)
                return JsonNode.Parse(await response.Content.ReadAsStringAsync(cancellation));
            if (response.StatusCode == HttpStatusCode.NotFound)
                return null;
            bool denied = response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;
            throw new KubernetesException(
                $"the Kubernetes API answered {method} {resource.Split('?')[0]} with {response.StatusCode}"
                    + (denied ? "; check the pod's service account and its Role" : "")
            )
            {
                Denied = denied,
            };
        }
        catch (Exception e)
            when (e is HttpRequestException or IOException or JsonException or OperationCanceledException
                && !cancellation.IsCancellationRequested
            )
        {
            throw new KubernetesException(
                $"the Kubernetes API at {_http.BaseAddress} does not answer: {e.GetBaseException().Message}"
            );
        }
    }
}

/// <summary>The Kubernetes API is unreachable or has refused a request.</summary>
internal sealed class KubernetesException(string message) : Exception(message)
{
    /// <summary>Whether the service account is unknown or lacks the right.</summary>
    public bool Denied { get; init; }
}
