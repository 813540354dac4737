using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Syntax;

/// <summary>The arguments that some commands take. Commands that never reach the engine check their own.</summary>
/// <param name="Names">The commands, separated by spaces.</param>
/// <param name="From">
/// The position of the first string that needs a check. A command that ends before it has none.
/// </param>
/// <param name="Grammar">Reads the strings from there on.</param>
internal sealed record Signature(string Names, int From, Grammar Grammar)
{
    /// <summary>Whether an unusual command has a wrong number of strings, which aborts a transaction.</summary>
    public bool IsArity { get; init; }

    public static IEnumerable<Signature> All =>
        [
            .. StringSyntax.All,
            .. ExpirySyntax.All,
            .. CollectionSyntax.All,
            .. SortedSetSyntax.All,
            .. ServerSyntax.All,
        ];

    /// <summary>Whether a command is valid and the engine can have it as it is. It allocates only if not.</summary>
    public bool IsUsual(CommandFrame command)
    {
        if (command.Count <= From)
            return true;
        var arguments = new Arguments(command, From, review: null);
        Grammar(ref arguments);
        return arguments.IsUsual;
    }
}
