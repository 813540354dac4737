using System.Security.Cryptography;
using System.Text;

namespace Rum.Cluster.Tests.Processes;

/// <summary>Keys and tokens are in no log, no command line, no core dump, and in nothing that commands print.</summary>
public sealed class SecretTests
{
    private const string Token = "a-token-that-nobody-else-has";

    [Fact]
    public async Task What_is_secret_stays_so()
    {
        using var directory = new TemporaryDirectory();
        string root = directory.File("cluster.key"),
            web = directory.File("web.key"),
            machines = directory.File("machines.csv");
        Assert.Equal(0, (await RumProcess.RunAsync("key", "init", root)).Exit);
        await File.WriteAllTextAsync(
            web,
            (await RumProcess.RunAsync("key", "tenant", "web", "--key-file", root)).Output
        );
        string rootText = LastWord(root),
            webText = LastWord(web);
        byte[] secret = Convert.FromHexString(rootText),
            silos = HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, 32, [], "rum silos"u8.ToArray()),
            tenant = Convert.FromHexString(webText);
        int port = Ports.Free();
        await File.WriteAllTextAsync(machines, $"127.0.0.1:{port}\n");

        using RumProcess silo = RumProcess.Start(
            new Dictionary<string, string> { ["RUM_SILO_KEY_FILE"] = root, ["RUM_SILO_HTTP_TOKEN"] = Token },
            "silo",
            "run",
            "--machines",
            machines,
            "--self",
            $"127.0.0.1:{port}",
            "--memory",
            "64M",
            "--transport",
            "udp",
            "--data",
            directory.File("data"),
            "--init"
        );
        await silo.ReadyAsync(port);
        using NativeProgram program = NativeProgram.Start(
            NativeProgram.CompileOwn("stranger", directory),
            new Dictionary<string, string>
            {
                ["RUM_MACHINES"] = machines,
                ["RUM_KEY_FILE"] = web,
                ["RUM_CACHE"] = "4M",
            }
        );
        await program.WaitForAsync("filled");

        var said = new StringBuilder(silo.Said).Append(program.Output);
        foreach (int process in new[] { silo.Id, program.Id })
            said.Append(await File.ReadAllTextAsync($"/proc/{process}/cmdline"));
        foreach (string command in new[] { "status", "stats", "session list", "segment list", "doctor" })
        {
            using RumProcess rum = RumProcess.Start(
                new Dictionary<string, string> { ["RUM_KEY_FILE"] = root, ["RUM_SILO_HTTP_TOKEN"] = Token },
                [.. command.Split(' '), "--machines", machines, "--json"]
            );
            await rum.ExitAsync();
            Assert.NotEmpty(rum.Output);
            said.Append(rum.Said);
        }
        foreach (string word in new[] { rootText, webText, Convert.ToHexStringLower(silos), Token })
            Assert.DoesNotContain(word, said.ToString(), StringComparison.OrdinalIgnoreCase);
        // On a busy machine the command may not wait for what silos say of themselves.
        await Eventually.Async(
            async () =>
            {
                using RumProcess rum = RumProcess.Start(
                    new Dictionary<string, string> { ["RUM_KEY_FILE"] = root },
                    "status",
                    "--machines",
                    machines
                );
                await rum.ExitAsync();
                return rum.Output.Contains("clients without a key are refused", StringComparison.Ordinal);
            },
            "rum status says that frames are sealed"
        );

        // The looker finds what is there: the secrets where no dump has them, another text where dumps have it.
        ProcessMemory ofSilo = new(silo.Id),
            ofProgram = new(program.Id);
        Assert.Equal(2, ofSilo.Count(dumped: false, secret, silos));
        Assert.Equal(1, ofProgram.Count(dumped: false, tenant));
        Assert.Equal(1, ofSilo.Count(dumped: true, Encoding.Unicode.GetBytes(root)));
        Assert.Equal(
            0,
            ofSilo.Count(
                dumped: true,
                secret,
                silos,
                Encoding.ASCII.GetBytes(rootText),
                Encoding.Unicode.GetBytes(rootText)
            )
        );
        Assert.Equal(
            0,
            ofProgram.Count(dumped: true, tenant, Encoding.ASCII.GetBytes(webText), Encoding.Unicode.GetBytes(webText))
        );

        // Whoever takes the disk finds pages there, and no key that was named elsewhere.
        using (
            RumProcess save = RumProcess.Start(
                new Dictionary<string, string> { ["RUM_KEY_FILE"] = root },
                "snapshot",
                "create",
                "saved",
                "--machines",
                machines
            )
        )
            Assert.True(await save.ExitAsync() == 0, save.Said);
        await silo.KillAsync();
        byte[][] disk =
        [
            .. Directory.GetFiles(directory.File("data"), "*", SearchOption.AllDirectories).Select(File.ReadAllBytes),
        ];
        bool IsOnDisk(byte[] bytes) => disk.Any(file => file.AsSpan().IndexOf(bytes) >= 0);
        Assert.True(IsOnDisk(Encoding.ASCII.GetBytes(new string('A', 4096))));
        Assert.DoesNotContain(
            [secret, silos, tenant, Encoding.ASCII.GetBytes(rootText), Encoding.ASCII.GetBytes(Token)],
            IsOnDisk
        );
    }

    [Theory]
    [InlineData("--http-token", Token, "RUM_SILO_HTTP_TOKEN")]
    [InlineData("--dashboard-password", Token, "RUM_SILO_DASHBOARD_PASSWORD")]
    [InlineData("--connection", "Host=a;Password=" + Token, "RUM_SILO_CONNECTION")]
    [InlineData("--connection", "127.0.0.1:6379", null)]
    public async Task A_secret_on_the_command_line_is_warned_of(string flag, string value, string? better)
    {
        // Without a machines file it goes no further.
        (_, _, string errors) = await RumProcess.RunAsync("silo", "run", flag, value);
        Assert.Equal(better is not null, errors.Contains($"can read {flag}; use {better}"));
        Assert.DoesNotContain(Token, errors);
    }

    [Fact]
    public async Task A_silo_says_that_its_key_file_is_missing()
    {
        using var directory = new TemporaryDirectory();
        string file = directory.File("unmounted/cluster.key");
        (int exit, _, string errors) = await RumProcess.RunAsync([
            "silo",
            "run",
            "--dev",
            "--self",
            $"127.0.0.1:{Ports.Free()}",
            "--memory",
            "64M",
            "--key-file",
            file,
        ]);
        Assert.True(exit == 1 && errors.Contains("--key-file: ") && errors.Contains(file), errors);
    }

    private static string LastWord(string file) => File.ReadAllText(file).Trim().Split(' ')[^1];
}
