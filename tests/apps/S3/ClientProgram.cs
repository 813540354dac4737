using System.Collections.Concurrent;
using System.Diagnostics;

namespace Rum.Tests;

/// <summary>Runs programs that others wrote as clients of a server.</summary>
internal static class ClientProgram
{
    /// <summary>Runs a script with boto3, Debian's or another. S3_URL says where the server is.</summary>
    public static async Task PythonAsync(
        S3Process server,
        string script,
        params (string Name, string Value)[] environment
    )
    {
        Needs.Program("python3");
        // Debian's python has Debian's boto3.
        const string Debian = "/usr/bin/python3";
        foreach (string python in File.Exists(Debian) ? [Debian, "python3"] : (string[])["python3"])
        {
            using var look = Process.Start(
                new ProcessStartInfo(python, ["-c", "import boto3"]) { RedirectStandardError = true }
            )!;
            await look.WaitForExitAsync();
            if (look.ExitCode != 0)
                continue;
            await RunAsync(server, python, ["-c", script], environment);
            return;
        }
        Needs.Missing("python3-boto3");
    }

    /// <summary>Skips the test where a program isn't there.</summary>
    public static void Require(string program) => Needs.Program(program);

    /// <summary>Writes what s3cmd is to know of a server. Skips the test where it isn't there.</summary>
    public static async Task WriteS3cmdSettingsAsync(S3Process server, string path)
    {
        Require("s3cmd");
        string host = $"127.0.0.1:{server.Port}";
        await File.WriteAllLinesAsync(
            path,
            [
                "[default]",
                $"access_key = {S3Process.Key}",
                $"secret_key = {S3Process.Secret}",
                $"host_base = {host}",
                $"host_bucket = {host}",
                "use_https = False",
            ]
        );
    }

    /// <summary>Runs one to its end, which must be a good one.</summary>
    public static async Task RunAsync(
        S3Process server,
        string program,
        string[] arguments,
        params (string Name, string Value)[] environment
    )
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (
            (string name, string value) in ((string, string)[])
                [
                    ("AWS_ACCESS_KEY_ID", S3Process.Key),
                    ("AWS_SECRET_ACCESS_KEY", S3Process.Secret),
                    ("AWS_DEFAULT_REGION", "us-east-1"),
                    ("AWS_CONFIG_FILE", "/dev/null"),
                    ("AWS_EC2_METADATA_DISABLED", "true"),
                    ("LC_ALL", "C.UTF-8"),
                    ("S3_URL", server.Url),
                    .. environment,
                ]
        )
            start.Environment[name] = value;
        using var process = Process.Start(start)!;
        ConcurrentQueue<string?> said = [];
        process.OutputDataReceived += (_, line) => said.Enqueue(line.Data);
        process.ErrorDataReceived += (_, line) => said.Enqueue(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        // The longest takes half a minute on an idle machine, and five times that on a busy one.
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        await process.WaitForExitAsync(patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!process.HasExited)
        {
            process.Kill(entireProcessTree: true);
            Assert.Fail($"{program} did not end within ten minutes:\n{string.Join('\n', said)}");
        }
        Assert.True(process.ExitCode == 0, $"{program} ended with {process.ExitCode}:\n{string.Join('\n', said)}");
    }
}
