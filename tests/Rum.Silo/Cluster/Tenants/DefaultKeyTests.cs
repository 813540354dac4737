using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Rum.FastPath.Keys;

namespace Rum.Cluster.Tests.Processes;

/// <summary>
/// Who said nothing of keys: on a network new clusters have them, those of before go on without, and a development
/// silo's programs find its key by themselves.
/// </summary>
public sealed class DefaultKeyTests
{
    private const string First = "10.7.4.1",
        Second = "10.7.4.2";

    [Fact]
    public async Task A_new_cluster_has_a_key_and_says_so_to_who_has_none()
    {
        if (!await EnterAsync(nameof(A_new_cluster_has_a_key_and_says_so_to_who_has_none)))
            return;
        using var directory = new TemporaryDirectory();
        string data = directory.File("data"),
            key = Path.Combine(data, "cluster.key"),
            machines = MachinesIn(directory);
        (int exit, string said, string errors) = await RumProcess.RunAsync("cluster", "init", "--data", data);
        Assert.True(exit == 0, errors);
        Assert.Contains(key, said);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(key));
        using RumProcess silo = Start(First, machines, "--data", data);
        await silo.WaitForErrorAsync("joined as silo 1 under");
        Assert.Contains("peers without a key of this cluster are refused", silo.Errors);

        // Another machine or user does not find the key that the silo offers.
        string offered = NearbyKeys.PathOf(new IPEndPoint(IPAddress.Parse(First), 7400));
        File.Delete(offered);
        using (RumProcess stranger = Start(Second, machines))
        {
            Assert.NotEqual(0, await stranger.ExitAsync());
            Assert.Contains("the cluster requires a key, and this silo has none", stranger.Errors);
            Assert.Contains("--key-file FILE", stranger.Errors);
        }
        File.CreateSymbolicLink(offered, key);
        using RumProcess second = Start(Second, machines, "--key-file", key);
        await second.WaitForErrorAsync("joined as silo 2 under");
        // This user's programs on this machine need nothing; others say what they lack.
        Assert.Contains("traffic is encrypted", await StatusAsync(machines, 0));
        File.WriteAllText(machines, $"{Second}\n");
        Assert.Contains("require a key", await StatusAsync(machines, 3));
    }

    [Fact]
    public async Task A_cluster_without_a_key_goes_on_and_warns()
    {
        if (!await EnterAsync(nameof(A_cluster_without_a_key_goes_on_and_warns)))
            return;
        using var directory = new TemporaryDirectory();
        string data = directory.File("data"),
            machines = MachinesIn(directory);
        // What it leaves on the disk is what releases without keys left there.
        (int exit, _, string errors) = await RumProcess.RunAsync(
            "cluster",
            "init",
            "--data",
            data,
            "--security",
            "none"
        );
        Assert.True(exit == 0, errors);
        Assert.False(File.Exists(Path.Combine(data, "cluster.key")));
        using RumProcess silo = Start(First, machines, "--data", data);
        using RumProcess second = Start(Second, machines);
        await silo.WaitForErrorAsync("joined as silo");
        await second.WaitForErrorAsync("joined as silo");
        Assert.Contains(
            $"no keys: any host that reaches UDP {First}:7400 can read, change and free all memory",
            silo.Errors
        );
        Assert.Contains("no security: the silos accept clients without a key", await StatusAsync(machines, 0));
    }

    [Fact]
    public async Task A_development_silos_programs_find_its_key()
    {
        using var directory = new TemporaryDirectory();
        string address = $"127.0.0.1:{Ports.Free()}",
            machines = directory.File("machines.csv"),
            program = NativeProgram.CompileOwn("successor", directory);
        File.WriteAllText(machines, address);
        var environment = new Dictionary<string, string> { ["RUM_MACHINES"] = machines, ["RUM_CACHE"] = "4M" };
        using (RumProcess silo = RumProcess.Start("silo", "run", "--dev", "--self", address, "--memory", "256M"))
        {
            await silo.WaitForErrorAsync("joined as silo 1 under");
            Assert.Contains("peers without a key of this cluster are refused", silo.Errors);
            using (NativeProgram own = NativeProgram.Start(program, environment, "leave", "orders", address))
                Assert.True(await own.ExitAsync() == 0, own.Output);
            // Another user has no such file. A directory in its place keeps the silo from writing it again.
            string offered = NearbyKeys.PathOf(IPEndPoint.Parse(address));
            using (silo.Stall())
            {
                File.Delete(offered);
                Directory.CreateDirectory(offered);
            }
            environment["RUM_START_TIMEOUT"] = "2";
            using NativeProgram stranger = NativeProgram.Start(program, environment, "open", "orders");
            int exit = await stranger.ExitAsync();
            Directory.Delete(offered);
            Assert.True(exit != 0, stranger.Output);
            Assert.Contains("require a key", stranger.Output);
        }
    }

    [Fact]
    public async Task A_program_that_began_before_its_silo_finds_the_key_too()
    {
        using var directory = new TemporaryDirectory();
        string address = $"127.0.0.1:{Ports.Free()}",
            machines = directory.File("machines.csv"),
            program = NativeProgram.CompileOwn("successor", directory);
        File.WriteAllText(machines, address);
        NearbyKeys.Withdraw(IPEndPoint.Parse(address));
        // Longer than the test waits: it must not take the whole of it to look again.
        var environment = new Dictionary<string, string> { ["RUM_MACHINES"] = machines, ["RUM_START_TIMEOUT"] = "1h" };
        using var nobody = new UdpClient(IPEndPoint.Parse(address));
        using NativeProgram early = NativeProgram.Start(program, environment, "leave", "orders", address);
        // Who asks has looked for a key.
        await nobody.ReceiveAsync().WaitAsync(Eventually.Patience);
        nobody.Close();
        using RumProcess silo = RumProcess.Start("silo", "run", "--dev", "--self", address, "--memory", "256M");
        Assert.True(await early.ExitAsync() == 0, early.Output);
    }

    /// <summary>Whoever made the directory first may have put a key there that he knows.</summary>
    [Fact]
    public async Task A_key_in_a_directory_that_others_can_write_to_is_not_used()
    {
        if (!OwnNetwork.Works("unshare", "-m", "mount", "-t", "tmpfs", "rum", "/mnt"))
            Assert.Skip("it takes the permission to mount in a namespace");
        using var directory = new TemporaryDirectory();
        string planted = directory.File("dev.key"),
            folder = Path.GetDirectoryName(NearbyKeys.PathOf(new IPEndPoint(IPAddress.Loopback, 1)))!;
        ClusterKeys.Create(planted);
        using var silo = new Elsewhere(
            $"mkdir -p {folder} && mount -t tmpfs -o mode=777 rum {folder} && cp {planted} {folder}/ && exec \"$@\"",
            "dotnet",
            RumProcess.Program,
            "silo",
            "run",
            "--dev",
            "--self",
            $"127.0.0.1:{Ports.Free()}",
            "--memory",
            "1M"
        );
        Assert.Equal(1, await silo.ExitAsync());
        Assert.Contains("is open to other users", silo.Said);
        Assert.DoesNotContain("traffic is encrypted", silo.Said);
    }

    private static async Task<bool> EnterAsync(string test)
    {
        if (!await OwnNetwork.EnterAsync($"{typeof(DefaultKeyTests).FullName}.{test}"))
            return false;
        foreach (string address in new[] { First, Second })
        {
            using Process ip = Process.Start("ip", ["address", "replace", $"{address}/32", "dev", "lo"]);
            await ip.WaitForExitAsync();
            Assert.Equal(0, ip.ExitCode);
        }
        return true;
    }

    private static string MachinesIn(TemporaryDirectory directory)
    {
        string machines = directory.File("machines.csv");
        File.WriteAllText(machines, $"{First}\n{Second}\n");
        return machines;
    }

    private sealed class Elsewhere(string script, params string[] command)
        : TestProcess("unshare", ["-m", "sh", "-c", script, "sh", .. command], new Dictionary<string, string>());

    private static RumProcess Start(string address, string machines, params string[] more) =>
        RumProcess.Start([
            "silo",
            "run",
            "--machines",
            machines,
            "--self",
            address,
            "--http",
            "off",
            "--memory",
            "64M",
            .. more,
        ]);

    private static async Task<string> StatusAsync(string machines, int expected)
    {
        (int exit, string output, string errors) = await RumProcess.RunAsync("status", "--machines", machines);
        Assert.True(exit == expected, output + errors);
        return output + errors;
    }
}
