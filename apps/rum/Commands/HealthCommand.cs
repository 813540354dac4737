using System.CommandLine;
using System.Globalization;
using System.Net;
using Rum.Cli.Output;
using Rum.Core.Configuration;

namespace Rum.Cli.Commands;

/// <summary><c>rum health</c>.</summary>
internal static class HealthCommand
{
    private const int HttpAbove = 80;
    private const string Prefixes = "RUM_SILO_ RUM_KVS_ RUM_S3_";

    private static readonly int[] s_ports = [7400, 6379, 9000];
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(8);

    public static Command Build()
    {
        var command = new ExampleCommand(
            "health",
            "Check that the local silo and servers are ready, for container health checks. Exits with "
                + "0 if at least one answers and all that answer are ready",
            "rum health",
            "rum health 127.0.0.1:6459"
        );
        var named = new Argument<string[]>("address")
        {
            Description =
                "Their HTTP addresses, ip:port (default: those of a silo, rum-kvs and rum-s3, "
                + "according to their environment variables)",
            Arity = ArgumentArity.ZeroOrMore,
        };
        command.Arguments.Add(named);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                string[] said = parsed.GetValue(named) ?? [];
                string[] addresses = said.Length > 0 ? said : [.. Usual(Environment.GetEnvironmentVariable)];
                using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = s_patience };
                string[] answers = await Task.WhenAll(
                    addresses.Select(address => AskAsync(http, address, cancellation))
                );
                bool ready = true;
                foreach ((string address, string answer) in addresses.Zip(answers))
                {
                    if (answer.Length == 0)
                        continue;
                    Console.WriteLine($"{address}: {answer}");
                    ready &= answer == "ready";
                }
                if (answers.All(static answer => answer.Length == 0))
                    throw new CommandFailedException(
                        ExitCode.Failed,
                        $"nothing answers at {string.Join(", ", addresses)}"
                    );
                return ready ? ExitCode.Ok : ExitCode.Failed;
            }
        );
        return command;
    }

    /// <summary>Where the web pages of what runs here are, by its settings' variables.</summary>
    internal static IEnumerable<string> Usual(Func<string, string?> variable)
    {
        foreach ((string prefix, int port) in Prefixes.Split(' ').Zip(s_ports))
        {
            string? http = variable(prefix + "HTTP");
            if (http == "off")
                continue;
            int usual = PortOf(variable(prefix + "SELF"), variable(prefix + "PORT"), port) + HttpAbove;
            var pages = new IPEndPoint(IPAddress.Loopback, usual);
            if (Endpoint.TryParse(http, usual, out IPEndPoint at, out _, out _))
                pages = at;
            // Open to all machines, so to this one.
            bool isOpen = pages.Address.Equals(IPAddress.Any) || pages.Address.Equals(IPAddress.IPv6Any);
            if (isOpen)
                pages.Address = IPAddress.Loopback;
            yield return pages.ToString();
        }
    }

    private static int PortOf(string? address, string? port, int usual)
    {
        if (IPEndPoint.TryParse(address ?? "", out IPEndPoint? self) && self.Port != 0)
            return self.Port;
        return int.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out int said) ? said : usual;
    }

    /// <summary>What it says in a line; empty: nobody is there.</summary>
    private static async Task<string> AskAsync(HttpClient http, string address, CancellationToken cancellation)
    {
        try
        {
            using HttpResponseMessage answer = await http.GetAsync($"http://{address}/health/ready", cancellation);
            return (await answer.Content.ReadAsStringAsync(cancellation)).Trim();
        }
        catch (HttpRequestException)
        {
            return "";
        }
        catch (UriFormatException)
        {
            return "not an address; expected ip:port";
        }
        catch (TaskCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return "silent";
        }
    }
}
