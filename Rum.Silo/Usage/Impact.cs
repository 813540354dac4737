using Rum.Core.Council;

namespace Rum.Silo.Usage;

/// <summary>The programs and named data whose worst page is in one state. A search does not narrow it.</summary>
/// <param name="Health">lost, unreachable or degraded.</param>
/// <param name="Text">A sentence that names the first of them.</param>
internal sealed record Impact(string Health, int Programs, int Data, string Text)
{
    private const int NamesMax = 5;

    /// <summary>How reports spell it; empty for whole.</summary>
    public static string NameOf(DataHealth health) => health == DataHealth.Whole ? "" : $"{health}".ToLowerInvariant();

    /// <summary>The worst first.</summary>
    /// <param name="data">Each is described only if it is named.</param>
    public static IEnumerable<Impact> Of<T>(
        ProgramUsage[] programs,
        ILookup<DataHealth, T> data,
        Func<T, DataUsage> describe
    )
    {
        (DataHealth, string)[] effects =
        [
            (DataHealth.Lost, "Pages are lost in"),
            (DataHealth.Unreachable, "Pages are unreachable in"),
            (DataHealth.Degraded, "Pages lack a copy in"),
        ];
        foreach ((DataHealth health, string effect) in effects)
        {
            string name = NameOf(health);
            ProgramUsage[] affected = Array.FindAll(programs, it => it.Health == name);
            int count = data[health].Count();
            string[] lists =
            [
                .. List(data[health].Select(describe).Select(TitleOf), count, ""),
                .. List(affected.Select(TitleOf), affected.Length, "the memory of "),
            ];
            if (lists.Length > 0)
                yield return new Impact(name, affected.Length, count, $"{effect} {string.Join(", and in ", lists)}.");
        }
    }

    private static string[] List(IEnumerable<string> titles, int count, string prefix) =>
        count == 0
            ? []
            :
            [
                prefix
                    + string.Join(", ", titles.Take(NamesMax))
                    + (count > NamesMax ? $" and {count - NamesMax} more" : ""),
            ];

    private static string TitleOf(ProgramUsage it) => it.Name + (it.Label.Length > 0 ? $" ({it.Label})" : "");

    private static string TitleOf(DataUsage it) =>
        $"{it.Kind} {(it.Name.Length > 0 ? $"'{it.Name}'" : it.Key)}{(it.Tenant.Length > 0 ? $" of {it.Tenant}" : "")}";
}
