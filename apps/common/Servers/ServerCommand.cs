using System.CommandLine;
using Rum.Cli;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Silo.Configuration;

namespace Rum.Servers;

/// <summary>The command line of a server: an option for each setting, and it runs.</summary>
internal sealed class ServerCommand<TSettings> : RootCommand, IExamples
    where TSettings : class
{
    /// <summary>Makes it.</summary>
    /// <param name="what">What the server is, in a sentence.</param>
    /// <param name="settings">All of its settings.</param>
    /// <param name="reader">Checks them.</param>
    /// <param name="run">Runs it until the token is cancelled.</param>
    /// <param name="examples">Lines for the help.</param>
    public ServerCommand(
        string what,
        SettingGroup settings,
        Func<IReadOnlyDictionary<string, SettingValue>, ServerSettingsReader<TSettings>> reader,
        Func<TSettings, CancellationToken, Task<int>> run,
        params string[] examples
    )
        : base(
            $"{what} Each option can also be set in the --config file (without the dashes) or as a variable "
                + $"({settings.Prefix}PORT ...); the command line overrides the environment, which overrides the file."
        )
    {
        Examples = examples;
        var options = new SettingOptions(this, settings);
        SetAction(
            async (parsed, _) =>
            {
                using var stop = new StopSignals();
                SettingSources sources = options.Read(parsed);
                ServerSettingsReader<TSettings> checkedBy = reader(sources.Values);
                TSettings? read = checkedBy.Read();
                List<string> errors = [.. sources.Errors, .. checkedBy.Errors];
                if (errors.Count > 0)
                    throw new CommandFailedException(ExitCode.Usage, string.Join($"\n{settings.Owner}: ", errors));
                return await run(read!, stop.Token);
            }
        );
        ExamplesHelp.AddTo(this);
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> Examples { get; }
}
