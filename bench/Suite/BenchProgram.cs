namespace Rum.Bench;

/// <summary>A program that measures and prints a figure a line.</summary>
/// <param name="Command">Its command, the program first.</param>
/// <param name="Environment">What is set for it.</param>
internal sealed record BenchProgram(string[] Command, params (string Name, string Value)[] Environment)
{
    /// <summary>
    /// The server at its other end, if that polls without end: it stands still while others have their turns.
    /// </summary>
    public BenchServer? Polling { get; init; }

    /// <summary>For people.</summary>
    public string Name => $"{Path.GetFileName(Command[0])} {string.Join(' ', Command.Skip(1))}";

    /// <summary>Throws where it failed, or says that it went on with local memory, which isn't measured.</summary>
    public void CheckEnd(int exitCode, string errors)
    {
        if (exitCode != 0 || errors.Contains("local memory", StringComparison.Ordinal))
            throw new BenchException($"{Name} exited with {exitCode}: {errors.Trim()}");
    }
}
