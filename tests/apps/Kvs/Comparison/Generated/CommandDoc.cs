namespace Rum.Tests;

/// <summary>A command or subcommand as COMMAND DOCS describes it.</summary>
internal sealed record CommandDoc(string Name, string Group, ArgumentDoc[] Arguments)
{
    /// <summary>Its arguments at every depth.</summary>
    public ArgumentDoc[] AllArguments { get; } = [.. Arguments.SelectMany(static one => one.WithParts)];

    /// <summary>Its options.</summary>
    public string[] Tokens => field ??= [.. AllArguments.Select(static one => one.Token).OfType<string>().Distinct()];

    /// <summary>Whether it is about keys and values, and not about the server or the connection.</summary>
    public bool IsData =>
        Group is not ("server" or "connection" or "cluster" or "pubsub" or "scripting" or "transactions");

    /// <summary>Asks a server for all of them.</summary>
    public static CommandDoc[] Read(int port)
    {
        using var client = new RespConnection(port);
        return
        [
            .. Of(RespValue.Parse(client.Ask("COMMAND", "DOCS")))
                .OrderBy(static one => one.Name, StringComparer.Ordinal),
        ];
    }

    private static IEnumerable<CommandDoc> Of(RespValue commands) =>
        commands
            .Items.Chunk(2)
            .SelectMany(static pair =>
                pair[1]["subcommands"] is { } subcommands
                    ? Of(subcommands)
                    : [new(pair[0].Text.Replace('|', ' '), pair[1]["group"]!.Text, ArgumentDoc.AllOf(pair[1]))]
            );
}
