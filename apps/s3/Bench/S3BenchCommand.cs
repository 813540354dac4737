using System.CommandLine;

namespace Rum.S3.Bench;

/// <summary><c>rum-s3 bench</c>, which <c>rum-bench --only s3</c> runs.</summary>
internal sealed class S3BenchCommand : Command
{
    public S3BenchCommand()
        : base("bench", "Benchmark a server on a cluster")
    {
        Hidden = true;
        var machines = new Option<string>("--machines") { DefaultValueFactory = static _ => "" };
        var directory = new Option<string>("--directory") { Required = true };
        var plain = new Option<int>("--plain");
        Options.Add(machines);
        Options.Add(directory);
        Options.Add(plain);
        SetAction(
            async (parsed, _) =>
            {
                if (parsed.GetValue(plain) is > 0 and int port)
                    await PlainServer.RunAsync(port, parsed.GetValue(directory)!, S3Bench.Key);
                else
                    await S3Bench.RunAsync(parsed.GetValue(machines)!, parsed.GetValue(directory)!);
            }
        );
    }
}
