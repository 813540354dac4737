namespace Rum.Native.Tests.Applications;

/// <summary>rum-kvs, rum-s3 or rum-lua as a process of its own.</summary>
internal sealed class ApplicationProcess(string[] command, params (string Name, string Value)[] variables)
    : TestProcess(command[0], command[1..], variables.ToDictionary())
{
    public string Output => StandardOutput;

    public string[] Log => StandardError.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
