namespace Rum.Tests;

/// <summary>A command's exit code, standard output and standard error.</summary>
internal sealed record CommandResult(int Exit, string Output, string Errors)
{
    /// <summary>Both streams, standard output first.</summary>
    public string Said => Output.Length > 0 && Errors.Length > 0 ? $"{Output}\n{Errors}" : Output + Errors;

    /// <summary>Asserts that the command succeeded, and returns its standard output.</summary>
    public string Succeeded()
    {
        Assert.True(Exit == 0, $"exit code {Exit}: {Said}");
        return Output;
    }
}
