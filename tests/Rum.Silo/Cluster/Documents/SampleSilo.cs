using System.Text.RegularExpressions;

namespace Rum.Cluster.Tests.Documents;

/// <summary>A silo for development, and the programs of the documents run on it.</summary>
internal sealed class SampleSilo : IDisposable
{
    private readonly RumProcess _silo;
    private readonly string _machines;

    public SampleSilo(TemporaryDirectory directory)
    {
        _machines = directory.File("machines.csv");
        File.WriteAllText(_machines, Address);
        _silo = RumProcess.Start("silo", "run", "--dev", "--self", Address, "--memory", "512M");
    }

    public string Address { get; } = $"127.0.0.1:{Ports.Free()}";

    /// <summary>The first block of code of a language in a document.</summary>
    public static string Block(string document, string language)
    {
        string text = File.ReadAllText(Path.Combine(Repository.Root, document));
        Match block = Regex.Match(text, $"```{language}\n(.*?)```", RegexOptions.Singleline);
        Assert.True(block.Success, $"{document} has no block of {language}");
        return block.Groups[1].Value;
    }

    /// <summary>Runs a program, which must say the line and end well.</summary>
    public async Task SaysAsync(string line, string program, params string[] arguments)
    {
        await Eventually.Async(() => _silo.Output.Contains("The silo runs"), "the silo runs", () => _silo.Errors);
        await _silo.StartsPlaneAsync();
        using NativeProgram running = NativeProgram.Start(program, new() { ["RUM_MACHINES"] = _machines }, arguments);
        await running.WaitForAsync(line);
        Assert.True(await running.EndAsync() == 0, running.Output + _silo.Errors);
    }

    public void Dispose() => _silo.Dispose();
}
