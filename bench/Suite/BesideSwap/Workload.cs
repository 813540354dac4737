namespace Rum.Bench;

/// <summary>An unchanged program of bench/workloads. Its command runs where <c>prepare.sh NAME</c> has run.</summary>
/// <param name="Name">Its name in figures and for prepare.sh.</param>
/// <param name="Command">The command, whose output must be the same in every run.</param>
/// <param name="Needs">A program on the PATH or an absolute path, and the Debian package that has it.</param>
internal sealed record Workload(string Name, string[] Command, (string File, string Package) Needs)
{
    /// <summary>The programs that are compared with swap. Changing one makes earlier figures incomparable.</summary>
    public static IReadOnlyList<Workload> Programs { get; } =
    [
        new("graph", ["./graph"], ("gcc", "gcc")),
        new(
            "dataframe",
            ["/usr/bin/python3", "dataframe.py"],
            ("/usr/lib/python3/dist-packages/pandas", "python3-pandas")
        ),
        new("sql", ["sqlite3", ":memory:", ".read orders.sql"], ("sqlite3", "sqlite3")),
        new("threads", ["./threads"], ("gcc", "gcc")),
        new("compiler", ["g++", "-std=c++20", "-g", "-S", "-o", "-", "-frandom-seed=1", "report.cpp"], ("g++", "g++")),
        // The JVM would choose its heap size and its collector by the cgroup limit.
        new("jvm", ["java", "-Xmx512m", "-XX:+UseG1GC", "-cp", ".", "Sessions"], ("javac", "default-jdk-headless")),
        new("sort", ["sort", "-S", "600M", "lines.txt"], ("sort", "coreutils")),
    ];

    /// <summary>Programs that no policy was tuned for. They show whether a gain on the others is general.</summary>
    public static IReadOnlyList<Workload> Untuned { get; } =
    [
        new("jq", ["jq", "-n", "-c", "-f", "events.jq"], ("jq", "jq")),
        new("perl", ["perl", "words.pl"], ("perl", "perl")),
        new("awk", ["gawk", "-f", "join.awk"], ("gawk", "gawk")),
        new("numpy", ["/usr/bin/python3", "arrays.py"], ("/usr/lib/python3/dist-packages/numpy", "python3-numpy")),
        new("zstd", ["zstd", "-5", "--long=27", "-T2", "-c", "lines.txt"], ("zstd", "zstd")),
    ];

    /// <summary>Changes every page of an array, again and again.</summary>
    public static Workload Rewrite { get; } = new("rewrite", ["./rewrite"], ("gcc", "gcc"));

    /// <summary>Times fork and exec in a process of 2 GiB.</summary>
    public static Workload Fork { get; } = new("fork", ["./fork"], ("gcc", "gcc"));

    /// <summary>Why it cannot run on this machine, or null.</summary>
    public string? Missing() =>
        (Path.IsPathRooted(Needs.File) ? Path.Exists(Needs.File) : StepTools.OnPath(Needs.File))
            ? null
            : $"{Needs.Package} is not installed (eng/install.sh bench)";

    /// <summary>Builds its program or input in a new directory, and returns that.</summary>
    public string Prepare(BenchContext context)
    {
        const string Prefix = "workloads/";
        string sources = context.NewDirectory(),
            directory = context.NewDirectory();
        var assembly = typeof(Workload).Assembly;
        foreach (string name in assembly.GetManifestResourceNames())
        {
            if (!name.StartsWith(Prefix, StringComparison.Ordinal))
                continue;
            using Stream source = assembly.GetManifestResourceStream(name)!;
            using FileStream copy = File.Create(Path.Combine(sources, name[Prefix.Length..]));
            source.CopyTo(copy);
        }
        context.RunProgram("env", ["-C", directory, "sh", Path.Combine(sources, "prepare.sh"), Name]);
        return directory;
    }
}
