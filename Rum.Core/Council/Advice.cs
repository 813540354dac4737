using System.Text.RegularExpressions;

namespace Rum.Core.Council;

/// <summary>
/// The commands that the status, the doctor and the dashboards tell an operator to run. Each is complete as printed,
/// except for the path of a backup, and changes only what is damaged. <c>AdviceTests</c> runs every one of them.
/// </summary>
internal static partial class Advice
{
    public const string Status = "rum status";
    public const string ListSessions = "rum session list";
    public const string CloseDamaged = "rum session close --damaged";
    public const string ImportDamaged = "rum snapshot import FILE --damaged";
    public const string DeleteDamaged = "rum segment delete --damaged";
    public const string RecoverWaiting = "rum snapshot recover";
    public const string CreateSnapshot = "rum snapshot create";
    public const string ListSnapshots = "rum snapshot list";
    public const string RequireKeys = "rum cluster security require";

    /// <summary>Finds a command in a text. The dashboards' health.js has the same pattern.</summary>
    public const string Pattern =
        @"\b(rum (?:status|cluster security require|silo [a-z]+ [\w.:-]*\w(?: max)?|"
        + @"(?:segment|session|snapshot) [a-z]+)(?: FILE| \d+| --[a-z-]+)*)";

    /// <summary>What is left when no snapshot on the silos can bring a segment back.</summary>
    public const string ImportOrDelete =
        $"If you have an export in FILE, run: {ImportDamaged}. Otherwise delete only what lost pages: {DeleteDamaged}";

    public static string Recover(IEnumerable<ulong> segments) => $"{RecoverWaiting} {string.Join(' ', segments)}";

    public static string GiveUp(string name, int id) => $"rum silo remove {Silo(name, id)} --accept-loss";

    public static string UndoDrain(string name, int id) => $"rum silo drain {Silo(name, id)} --undo";

    public static string DrainNow(string name, int id) => $"rum silo drain {Silo(name, id)} --now";

    public static string LiftLimit(string name, int id) => $"rum silo resize {Silo(name, id)} max";

    public static string AwaitStop(string name, int id) => $"rum silo wait {Silo(name, id)}";

    /// <summary>The parts of a text; every second one is a command.</summary>
    public static string[] Split(string text) => Commands().Split(text);

    /// <summary>Adds the options that select the cluster to each command in a text.</summary>
    public static string WithOptions(string text, string options) =>
        options.Length == 0 ? text : Commands().Replace(text, it => $"{it.Value} {options}");

    // A name is the operator's text, and may mean something to a shell. The number works as well.
    private static string Silo(string name, int id) => PlainName().IsMatch(name) ? name : $"{id}";

    [GeneratedRegex(Pattern)]
    private static partial Regex Commands();

    [GeneratedRegex(@"\A[A-Za-z0-9]([A-Za-z0-9_.:-]*[A-Za-z0-9])?\z")]
    private static partial Regex PlainName();
}
