namespace Rum.Cli.Output;

/// <summary>How this program is called in lines that are to be pasted.</summary>
internal static class OwnName
{
    /// <summary>rum, where the shell finds it; else with its path.</summary>
    public static string Rum { get; } =
        Of(
            Environment.GetEnvironmentVariable("PATH") ?? "",
            Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, "../../bin/rum"))
        );

    /// <summary>The same with a given PATH, and the place where make puts it.</summary>
    internal static string Of(string path, string built) =>
        !File.Exists(built)
        || path.Split(':').Any(static one => one.Length > 0 && File.Exists(Path.Combine(one, "rum")))
            ? "rum"
            : built;
}
