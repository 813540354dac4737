namespace Rum.Cluster.Tests.Programs;

/// <summary>
/// Top-level statements, compiled as the SDK's template for a console program would with a reference to Rum.Client.
/// </summary>
internal static class CSharpProgram
{
    /// <summary>Compiles a source into a program in a directory. Skips the test where there is no compiler.</summary>
    public static async Task<string> CompileAsync(string source, TemporaryDirectory directory)
    {
        string runtime = Path.GetDirectoryName(typeof(object).Assembly.Location)!;
        string dotnet = Path.GetFullPath(Path.Combine(runtime, "..", "..", ".."));
        string? compiler = Directory.Exists(Path.Combine(dotnet, "sdk"))
            ? Directory
                .GetDirectories(Path.Combine(dotnet, "sdk"), "11.*")
                .Select(sdk => Path.Combine(sdk, "Roslyn", "bincore", "csc.dll"))
                .FirstOrDefault(File.Exists)
            : null;
        Needs.Installed(compiler is not null, $"a C# compiler below {dotnet}");
        File.WriteAllText(directory.File("usings.cs"), "global using System;");
        File.WriteAllText(directory.File("program.cs"), source);
        File.WriteAllLines(
            directory.File("references"),
            Directory
                .GetFiles(runtime, "*.dll")
                .Concat(Directory.GetFiles(AppContext.BaseDirectory, "Rum.C*.dll"))
                .Select(f => $"-r:{f}")
        );
        // The packages that Rum.Client refers to are in this framework, except System.IO.Hashing.
        File.WriteAllText(
            directory.File("program.runtimeconfig.json"),
            """{"runtimeOptions":{"framework":{"name":"Microsoft.AspNetCore.App","version":"11.0.0"} } }"""
        );
        foreach (
            string file in Directory
                .GetFiles(AppContext.BaseDirectory, "Rum.*.dll")
                .Append(Path.Combine(AppContext.BaseDirectory, "System.IO.Hashing.dll"))
                .Append(Path.Combine(AppContext.BaseDirectory, "librum.so"))
        )
            File.Copy(file, directory.File(Path.GetFileName(file)));
        using NativeProgram csc = NativeProgram.Start(
            "dotnet",
            [],
            compiler,
            "-nologo",
            "-warnaserror",
            "-noconfig",
            $"@{directory.File("references")}",
            $"-out:{directory.File("program.dll")}",
            directory.File("usings.cs"),
            directory.File("program.cs")
        );
        Assert.True(await csc.EndAsync() == 0, csc.Output);
        return directory.File("program.dll");
    }
}
