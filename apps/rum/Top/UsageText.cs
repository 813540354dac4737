using Rum.Cli.Output;
using Rum.Core.Configuration;
using Rum.Silo.Usage;

namespace Rum.Cli.Top;

/// <summary>The part of <c>rum top</c> that shows who holds the memory, and why programs are slow.</summary>
internal static class UsageText
{
    /// <summary>Tables of at most <paramref name="rows"/> rows, each with one more for the rest.</summary>
    public static IEnumerable<string> Lines(UsageReport usage, int width, int rows)
    {
        MemoryParts memory = usage.Memory;
        List<(string, string)> facts =
        [
            (
                "memory",
                $"{Size(memory.AllocatedBytes + memory.SparseBytes)} = programs {Size(memory.ProgramBytes)} + named "
                    + $"data {Size(memory.DataBytes)} + other {Size(memory.OtherBytes)}"
            ),
        ];
        if (usage.Detail?.Program is { Paging: { WaitPercent: > 0 } paging } slowest)
            facts.Add(("slowest", $"{NameOf(slowest)} waits {paging.WaitPercent}% of its time. {paging.Advice}"));
        return
        [
            "",
            .. Facts.Lines([.. facts], width),
            .. Table(ProgramColumns, [.. usage.Programs.Select(Row)], usage.OtherPrograms),
            .. Table(DataColumns, [.. usage.Data.Select(Row)], usage.OtherData),
            .. usage.Tenants is [{ Name: "" }]
                ? []
                : Table(TenantColumns, [.. usage.Tenants.Select(Row)], usage.OtherTenants),
        ];

        IEnumerable<string> Table(Column[] columns, Holder[] all, Remainder rest)
        {
            List<Holder> shown = [.. all.Take(rows)];
            if (all.Length - shown.Count + rest.Count is > 0 and int more)
                shown.Add(new($"({more} more)", all.Skip(rows).Sum(static it => it.Bytes) + rest.Bytes, []));
            return all.Length == 0
                ? []
                : ["", .. new TextTable(columns, shown.Select(it => it.Cells(columns.Length))).Lines(width)];
        }
    }

    private static Column[] ProgramColumns =>
        [
            new("program") { Cut = Cut.Last },
            ">remote",
            "state",
            new("tenant") { Spare = 3, Cut = Cut.First },
            new("user@host") { Spare = 6, Cut = Cut.First },
            ">local",
            ">waits",
            ">faults/s",
            new("at 1.5x", Right: true) { Spare = 2 },
            new("at 2x", Right: true) { Spare = 1 },
            new("p99", Right: true) { Spare = 4 },
            new("traffic/s", Right: true) { Spare = 5 },
            new("via") { Spare = 7 },
        ];

    private static Column[] DataColumns =>
        [
            new("named data") { Cut = Cut.Last },
            ">memory",
            "kind",
            new("tenant") { Spare = 1, Cut = Cut.First },
            new("open in") { Cut = Cut.First },
        ];

    private static Column[] TenantColumns =>
        [new("tenant") { Cut = Cut.Last }, ">memory", ">programs", ">named data", ">quota used", ">quota"];

    private static Holder Row(ProgramUsage it) =>
        new(
            NameOf(it),
            it.Bytes,
            [
                it.State == "active" ? "" : it.State,
                it.Tenant,
                it.Host.Length == 0 ? "" : $"{it.User}@{it.Host}",
                .. Cells(it.Paging),
            ]
        );

    private static string[] Cells(PagingUsage? it) =>
        it is null
            ? []
            :
            [
                Size(it.LocalBytes),
                $"{it.WaitPercent}%",
                TopText.Number(it.FaultsPerSecond),
                TopText.Number(it.FaultsWithHalfMore),
                TopText.Number(it.FaultsWithTwice),
                it.FaultsPerSecond == 0 ? "" : $"{TopText.Number(it.FaultP99Ns / 1e3)} us",
                Size(long.CreateSaturating((double)it.ReadBytesPerSecond + it.WrittenBytesPerSecond)),
                it.Transport,
            ];

    private static Holder Row(DataUsage it)
    {
        string users =
            it.Sessions == 0 ? "no program"
            : it.Kind == "map" ? "the silos"
            : it.Sessions == 1 ? it.OpenIn
            : $"{it.OpenIn} +{it.Sessions - 1}";
        return new(it.Name.Length > 0 ? it.Name : it.Key, it.Bytes, [it.Kind, it.Tenant, users]);
    }

    private static Holder Row(TenantUsage it) =>
        new(
            it.Name.Length > 0 ? it.Name : "(none)",
            it.Bytes,
            [Size(it.ProgramBytes), Size(it.DataBytes), Size(it.QuotaUsedBytes), Size(it.QuotaBytes)]
        );

    private static string NameOf(ProgramUsage it) => it.Label.Length == 0 ? it.Name : $"{it.Name} ({it.Label})";

    private static string Size(long? bytes) => bytes is { } known ? ByteSize.Format(known) : "";

    private sealed record Holder(string Name, long Bytes, string[] Details)
    {
        public string[] Cells(int count) =>
            [Name, Size(Bytes), .. Details, .. Enumerable.Repeat("", count - 2 - Details.Length)];
    }
}
