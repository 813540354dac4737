using System.IO.Compression;
using System.Reflection.PortableExecutable;

namespace Rum.Client.Tests;

public sealed class PlatformTests
{
    [Fact]
    public async Task Without_the_native_library_a_call_names_the_supported_platform()
    {
        using var directory = new TemporaryDirectory();
        foreach (string file in Directory.GetFiles(AppContext.BaseDirectory))
        {
            if (file.EndsWith(".dll") || file.EndsWith(".json"))
                File.Copy(file, directory.File(Path.GetFileName(file)));
        }
        using var child = new Dotnet(directory.File("rum-client-child.dll"), "facade");
        Assert.NotEqual(0, await child.ExitAsync());
        Assert.Contains(
            "PlatformNotSupportedException: Remote memory (librum.so) is supported only on x86-64 Linux",
            child.Said
        );
    }

    [Theory]
    [InlineData("Rum.Client")]
    [InlineData("Rum.Core")]
    public async Task The_package_has_an_assembly_for_every_platform(string name)
    {
        using var directory = new TemporaryDirectory();
        string folder = directory.File("packages/"),
            configuration = Path.GetFileName(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory));
        using var pack = new Dotnet(
            "msbuild",
            Path.Combine(Repository.Root, name, $"{name}.csproj"),
            "-t:Pack",
            "-nodeReuse:false",
            $"-p:Configuration={configuration};NoBuild=true;PackageOutputPath={folder};NuspecOutputPath={folder}"
        );
        Assert.True(await pack.ExitAsync() == 0, pack.Said);
        await ZipFile.ExtractToDirectoryAsync(Directory.GetFiles(folder, "*.nupkg").Single(), folder);
        using var assembly = new PEReader(File.OpenRead(Path.Combine(folder, $"lib/net11.0/{name}.dll")));
        Assert.Equal(
            (Machine.I386, CorFlags.ILOnly),
            (assembly.PEHeaders.CoffHeader.Machine, assembly.PEHeaders.CorHeader!.Flags)
        );
    }

    private sealed class Dotnet(params string[] arguments)
        : TestProcess("dotnet", arguments, new Dictionary<string, string> { ["LD_LIBRARY_PATH"] = "" });
}
