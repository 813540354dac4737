using Amazon.Runtime;
using Amazon.S3;

namespace Rum.Tests;

/// <summary>The real <c>rum-s3</c> as a process of its own.</summary>
internal sealed class S3Process : TestProcess
{
    public const string Key = "testkey",
        Secret = "testsecret";

    private static readonly Dictionary<string, string> Known = new()
    {
        ["RUM_S3_ACCESS_KEY"] = Key,
        ["RUM_S3_SECRET_KEY"] = Secret,
    };

    private S3Process(int port, IEnumerable<string> arguments, IReadOnlyDictionary<string, string> environment)
        : base(
            "dotnet",
            [Path.Combine(AppContext.BaseDirectory, "rum-s3.dll"), "--port", $"{port}", .. arguments],
            environment
        ) => Port = port;

    private S3Process(IEnumerable<string> arguments, IReadOnlyDictionary<string, string> environment)
        : base("dotnet", [Path.Combine(AppContext.BaseDirectory, "rum-s3.dll"), .. arguments], environment) { }

    public int Port { get; }

    public string Output => StandardOutput;

    public string Errors => StandardError;

    public string Url => $"http://127.0.0.1:{Port}";

    /// <summary>Starts one that need not come to serve, and makes its key by itself.</summary>
    public static S3Process Start(params string[] arguments) =>
        new(Ports.Free(), arguments, new Dictionary<string, string>());

    /// <summary>Starts one at a port that it may not get.</summary>
    public static S3Process StartAt(int port, params string[] arguments) =>
        new(port, arguments, new Dictionary<string, string>());

    /// <summary>Starts one on a cluster and waits until clients can come.</summary>
    public static async Task<S3Process> ServeAsync(TestCluster cluster, params string[] arguments)
    {
        var server = new S3Process(Ports.Free(), ["--machines", cluster.Machines, .. arguments], Known);
        await server.SaysAsync("serves at");
        return server;
    }

    /// <summary>Runs a command about it to the end, with the owner's key: exit code, stdout, stderr.</summary>
    public async Task<(int Exit, string Output, string Errors)> RunAsync(params string[] command)
    {
        using var process = new S3Process(
            command,
            new Dictionary<string, string>(Known) { ["AWS_ENDPOINT_URL"] = Url }
        );
        return (await process.ExitAsync(), process.Output, process.Errors);
    }

    /// <summary>Memory of its own, not the silos'.</summary>
    public int MemoryMib =>
        int.Parse(
            File.ReadLines($"/proc/{Id}/status")
                .First(line => line.StartsWith("RssAnon:"))
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)[1],
            System.Globalization.CultureInfo.InvariantCulture
        ) / 1024;

    /// <summary>Amazon's own client.</summary>
    public AmazonS3Client Client(string key = Key, string secret = Secret, int retries = 0) =>
        new(
            new BasicAWSCredentials(key, secret),
            new AmazonS3Config
            {
                ServiceURL = Url,
                ForcePathStyle = true,
                AuthenticationRegion = "us-east-1",
                MaxErrorRetry = retries,
            }
        );
}
