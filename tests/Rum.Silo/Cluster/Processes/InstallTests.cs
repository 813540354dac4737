using System.Diagnostics;
using Rum.Cli.Demo;

namespace Rum.Cluster.Tests.Processes;

/// <summary>What <c>make install</c> copies works from where it was copied to.</summary>
public sealed class InstallTests
{
    [Fact]
    public void TheDemoAndTheLibraryAreFoundWhereTheyLie()
    {
        using var directory = new TemporaryDirectory();
        string built = directory.File("out");
        string[] servers = ["bin/rum-kvs", "lib/rum-kvs/rum-kvs.dll", "bin/rum-s3", "lib/rum-s3/rum-s3.dll"],
            libraries = ["lib/librum.so", "lib/librum-preload.so"];
        foreach (
            string file in (string[])
                ["bin/rum", "bin/demo", "bin/rum-lua", .. libraries, "lib/rum/rum.dll", "include/rum.h", .. servers]
        )
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(built, file))!);
            File.WriteAllText(Path.Combine(built, file), file);
            File.SetUnixFileMode(
                Path.Combine(built, file),
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            );
        }
        Assert.EndsWith("/out/bin/demo", DemoCommand.ProgramOf(Path.Combine(built, "lib", "rum")));

        Run("make", "-C", Repository.Root, $"OUT={built}", $"{built}/lib/pkgconfig/rum.pc");
        Run(
            "make",
            "-C",
            Repository.Root,
            $"OUT={built}",
            $"DESTDIR={directory.File("stage")}",
            "PREFIX=/opt/rum",
            "install"
        );

        string installed = directory.File("stage/opt/rum");
        string demo = DemoCommand.ProgramOf(Path.Combine(installed, "lib", "rum"));
        Assert.Equal(Path.Combine(installed, "bin", "rum-demo"), demo);
        Assert.Equal("bin/demo", File.ReadAllText(demo));
        foreach (string file in (string[])["bin/rum-lua", .. libraries, .. servers])
            Assert.True(File.Exists(Path.Combine(installed, file)), file);
        Assert.Contains(
            "ExecStart=/opt/rum/bin/rum silo run",
            File.ReadAllText(Path.Combine(installed, "lib/systemd/system/rum.service"))
        );
        string flags = Run(
            "env",
            $"PKG_CONFIG_PATH={installed}/lib/pkgconfig",
            "pkg-config",
            "--variable=libdir",
            "rum"
        );
        Assert.Equal(Path.Combine(installed, "lib"), Path.GetFullPath(flags.Trim()));
    }

    private static string Run(string program, params string[] arguments)
    {
        using Process process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true }
        )!;
        Task<string> errors = process.StandardError.ReadToEndAsync();
        string output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)}: {output}{errors.Result}");
        return output;
    }
}
