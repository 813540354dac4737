using System.Diagnostics;

namespace Rum.Tests;

/// <summary>
/// A C program, compiled as a user would and run beside the test, which writes lines to it and reads its lines.
/// </summary>
internal sealed class NativeProgram : TestProcess
{
    private NativeProgram(string program, string[] arguments, Dictionary<string, string> environment)
        : base(program, arguments, environment) { }

    public string Output => Said;

    public string[] Lines => [.. SaidLines];

    /// <summary>The lines of stdout alone. The library's notices on stderr depend on the machine.</summary>
    public string[] PrintedLines => StandardOutput.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Compiles a source into a program. Skips the test where there is no compiler.</summary>
    public static string Compile(string source, TemporaryDirectory directory)
    {
        string program = directory.File(Path.GetFileNameWithoutExtension(source));
        CompileTo(program, source);
        return program;
    }

    /// <summary>Puts a C program of the cluster tests into a directory. Each is compiled once in a run.</summary>
    public static string CompileOwn(string name, TemporaryDirectory directory)
    {
        string source = Path.Combine(Repository.Root, "tests/Rum.Silo/Cluster/Programs", name + ".c");
        string compiled = BuiltFiles.Once($"cluster-{name}", program => CompileTo(program, source));
        // Not File.Copy: a child that another test forks meanwhile would keep the file open, and exec would fail.
        RunTool("cp", "--force", compiled, directory.File(name));
        return directory.File(name);
    }

    public static NativeProgram Start(
        string program,
        Dictionary<string, string> environment,
        params string[] arguments
    ) => new(program, arguments, environment);

    /// <summary>
    /// Skips the test where the machine doesn't permit what the program needs; else waits for a line.
    /// </summary>
    public async Task WaitForAsync(string text)
    {
        await Eventually.Async(() => Output.Contains(text) || HasExited, $"'{text}' from the program", () => Output);
        if (!Output.Contains(text))
        {
            await ExitAsync();
            Needs.Userfaultfd();
        }
        Assert.True(Output.Contains(text), $"It ended before '{text}':\n{Output}");
    }

    private static void CompileTo(string program, string source)
    {
        Needs.Program("gcc");
        string library = Path.Combine(AppContext.BaseDirectory, "librum.so");
        Assert.True(File.Exists(library), $"{library} was not built");
        string[] arguments =
        [
            "-std=c11",
            "-D_GNU_SOURCE",
            "-O1",
            "-Wall",
            "-Wextra",
            "-Werror",
            "-I",
            Path.Combine(Repository.Root, "include"),
            source,
            "-o",
            program,
            // By name, so that LD_LIBRARY_PATH can select the library of a release.
            $"-L{AppContext.BaseDirectory}",
            "-lrum",
            $"-Wl,-rpath,{AppContext.BaseDirectory}",
        ];
        RunTool("gcc", arguments);
    }

    private static void RunTool(string tool, params string[] arguments)
    {
        using Process process = Process.Start(new ProcessStartInfo(tool, arguments) { RedirectStandardError = true })!;
        string errors = process.StandardError.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, errors);
    }
}
