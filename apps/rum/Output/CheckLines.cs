using Rum.FastPath.Drivers.Dpdk;

namespace Rum.Cli.Output;

/// <summary>Prints what was looked at on a machine: how it stands, and below it the commands that mend it.</summary>
internal static class CheckLines
{
    /// <summary>Whether nothing is wrong.</summary>
    public static bool Print(CheckResult result)
    {
        string mark = result.State switch
        {
            CheckState.Good => "ok  ",
            CheckState.Note => "note",
            _ => "BAD ",
        };
        Console.WriteLine($"{mark}  {result.Point}: {result.Found}");
        foreach (string fix in result.Fixes)
            Console.WriteLine($"        {fix}");
        return result.State != CheckState.Bad;
    }
}
