using System.Diagnostics;
using System.Reflection;
using System.Text.RegularExpressions;
using Rum.Native.Tests;

[assembly: AssemblyFixture(typeof(NativePrograms))]
[assembly: AssemblyFixture(typeof(TestPacer))]

namespace Rum.Native.Tests;

/// <summary>
/// One silo for all native programs, and the programs, compiled as a user would: against include/ and librum.so,
/// warnings as errors. Test classes use the silo at the same time, so their segment names must differ.
/// </summary>
public class NativePrograms : IAsyncLifetime
{
    /// <summary>Ends what hangs; a loaded machine needs a part of it.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    internal static readonly string Root = typeof(NativePrograms)
        .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .First(data => data.Key == "RumRoot")
        .Value!;

    private static readonly string Libraries = Path.Combine(Root, "artifacts/native/linux-x64");

    private readonly TestCluster _silo;

    /// <summary>With enough capacity for all classes at once.</summary>
    public NativePrograms()
        : this("4G") { }

    /// <summary>With a silo that offers so much memory.</summary>
    protected NativePrograms(string memory) => _silo = new(1) { Transport = "auto", CouncilMemory = memory };

    /// <summary>Where the file with the silo's address stands.</summary>
    public string Machines => _silo.Machines;

    /// <inheritdoc/>
    public async ValueTask InitializeAsync() => await _silo.StartAllAsync();

    /// <summary>A file of this folder's sources.</summary>
    public static string Source(string file) => Path.Combine(Root, "tests/Rum.Client/Native", file);

    /// <summary>Compiles a program once and returns its path. An extension names one of <see cref="Builds"/>.</summary>
    public string Compile(string name) => BuiltFiles.Once(name, program =>
        {
            string source = Source($"programs/{Path.GetFileNameWithoutExtension(name)}");
            if (Builds.CommandFor(source, program) is [var compiler, .. var arguments])
            {
                (int code, string output) = Run(null, Patience, compiler, arguments);
                Assert.True(code == 0, $"{name} doesn't compile:\n{output}");
                return;
            }
            bool cpp = File.Exists(source + ".cpp");
            Compile(program, cpp, source + (cpp ? ".cpp" : ".c"), "-lpthread");
        });

    /// <summary>Compiles a shared library for LD_PRELOAD once and returns its path.</summary>
    public string CompileLibrary(string name) =>
        BuiltFiles.Once($"lib{name}.so", library =>
            Compile(library, false, "-shared", "-fPIC", Source($"programs/{name}.c"))
        );

    /// <summary>Compiles rum-lua once and returns its path; skips the test where that can't be.</summary>
    public string CompileLua()
    {
        Needs.Installed(
            File.Exists("/usr/bin/lua5.4") && File.Exists("/usr/include/lua5.4/lua.h"),
            "lua5.4 or liblua5.4-dev"
        );
        string[] sources = Directory.GetFiles(Path.Combine(Root, "apps/lua"), "*.c");
        return BuiltFiles.Once("rum-lua", program =>
            Compile(program, false, ["-I/usr/include/lua5.4", .. sources, "-llua5.4"])
        );
    }

    /// <summary>Compiles SQLite's extension once and returns its path; skips the test where that can't be.</summary>
    public string CompileSqlite()
    {
        Needs.Program("sqlite3");
        string[] sources = Directory.GetFiles(
            Path.Combine(Root, "Rum.Client/Sqlite"),
            "*.c",
            SearchOption.AllDirectories
        );
        return BuiltFiles.Once("librum_sqlite.so", library =>
            Compile(library, false, ["-shared", "-fPIC", "-fvisibility=hidden", .. sources])
        );
    }

    /// <summary>Runs a script of scripts/ against the silo.</summary>
    public (int Code, string Output) RunScript(string script, params string[] arguments) =>
        Run(
            [("RUM_MACHINES", Machines), ("RUM_CACHE", "1M")],
            Patience,
            "sh",
            [Source($"scripts/{script}.sh"), .. arguments]
        );

    /// <summary>The same with Debian's Python.</summary>
    public (int Code, string Output) RunPython(string script, params string[] arguments) =>
        Run([("RUM_MACHINES", Machines)], Patience, "/usr/bin/python3", [Source($"scripts/{script}.py"), .. arguments]);

    /// <summary>Runs a program against the silo; returns its exit code (128 + signal) and what it printed.</summary>
    public (int Code, string Output) RunTest(string program, string test, params (string Name, string Value)[] settings)
    {
        (string, string)[] all =
        [
            ("RUM_MACHINES", Machines),
            ("RUM_CACHE", "8M"),
            ("RUM_START_TIMEOUT", "60s"),
            .. settings,
        ];
        return Run(all, Patience, Compile(program), test);
    }

    /// <summary>Runs a program with these settings only.</summary>
    public (int Code, string Output) Run(
        (string Name, string Value)[] settings,
        string program,
        params string[] arguments
    ) => Run(settings, Patience, Compile(program), arguments);

    /// <summary>The same through a command that starts it, as another user for example.</summary>
    public (int Code, string Output) Run(
        (string Name, string Value)[] settings,
        string[] starter,
        string program,
        params string[] arguments
    )
    {
        // That user must be able to read program and library, also where this checkout is nobody else's to read.
        string own = Compile(program);
        foreach (string library in (string[])["librum.so", "librum-preload.so"])
            BuiltFiles.Once(library, copy => File.Copy(Path.Combine(Libraries, library), copy));
        foreach ((_, string machines) in settings.Where(static setting => setting.Name == "RUM_MACHINES"))
            File.SetUnixFileMode(Path.GetDirectoryName(machines)!, (UnixFileMode)0x1ED);
        return Run(
            [.. settings, ("LD_LIBRARY_PATH", BuiltFiles.Folder)],
            Patience,
            starter[0],
            [.. starter[1..], own, .. arguments]
        );
    }

    /// <summary>The names of a program's tests.</summary>
    public string[] List(string program) =>
        Run(null, Patience, Compile(program)).Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _silo.Dispose();
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    private static void Compile(string program, bool cpp, params string[] more)
    {
        (int code, string output) = Run(
            null,
            Patience,
            cpp ? "g++" : "gcc",
            [
                cpp ? "-std=c++17" : "-std=c11",
                "-D_GNU_SOURCE",
                "-O1",
                "-g",
                "-Wall",
                "-Wextra",
                "-Werror",
                "-I" + Path.Combine(Root, "include"),
                "-o",
                program,
                .. more,
                "-L" + Libraries,
                "-lrum",
                "-Wl,-rpath," + Libraries,
            ]
        );
        Assert.True(code == 0, $"{Path.GetFileName(program)} doesn't compile:\n{output}");
    }

    private static (int Code, string Output) Run(
        (string Name, string Value)[]? environment,
        TimeSpan limit,
        string file,
        params string[] arguments
    )
    {
        using Process process = Start(environment, file, arguments);
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        Task<string> errors = process.StandardError.ReadToEndAsync();
        if (!process.WaitForExit(limit))
        {
            process.Kill();
            return (
                -1,
                $"{file} {string.Join(' ', arguments)} didn't end in {limit.TotalSeconds} s\n"
                    + $"{output.Result}{errors.Result}"
            );
        }
        // Whether a job gets this message depends on the machine's speed.
        return (
            process.ExitCode,
            output.Result + Regex.Replace(errors.Result, "rum: the job waited for pages .*\n", "")
        );
    }

    private static Process Start((string Name, string Value)[]? environment, string file, params string[] arguments)
    {
        var info = new ProcessStartInfo(file, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach ((string name, string value) in environment ?? [])
            info.Environment[name] = value;
        return Process.Start(info)!;
    }
}
