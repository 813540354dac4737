using System.Globalization;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Control;
using Rum.Silo.Council;

namespace Rum.Grains.Clustering;

/// <summary>
/// Orleans' membership table on the council's state machine. Reads and writes are linearizable. A council holds one
/// table, whatever the Orleans cluster is called. Any thread.
/// </summary>
internal sealed class CouncilMembershipTable(ICouncil council) : IMembershipTable
{
    /// <inheritdoc/>
    public Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken) =>
        ReadAsync(cancellationToken);

    /// <inheritdoc/>
    public async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken) =>
        ToData(await ReadAsync(cancellationToken), static _ => true);

    /// <inheritdoc/>
    public async Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken) =>
        ToData(await ReadAsync(cancellationToken), row => row.Key == key.ToParsableString());

    /// <inheritdoc/>
    public Task<bool> InsertRowAsync(
        MembershipEntry entry,
        TableVersion tableVersion,
        CancellationToken cancellationToken
    ) => PutAsync(entry, replacedTag: 0, tableVersion, cancellationToken);

    /// <inheritdoc/>
    public async Task<bool> UpdateRowAsync(
        MembershipEntry entry,
        string etag,
        TableVersion tableVersion,
        CancellationToken cancellationToken
    ) =>
        ulong.TryParse(etag, NumberStyles.None, CultureInfo.InvariantCulture, out ulong tag)
        && tag != 0
        && await PutAsync(entry, tag, tableVersion, cancellationToken);

    /// <inheritdoc/>
    public Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken) =>
        DecideAsync(
            new TouchMembershipRow(entry.SiloAddress.ToParsableString(), entry.IAmAliveTime.Ticks),
            cancellationToken
        );

    /// <inheritdoc/>
    public Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken) =>
        RemoveAsync(
            entry => entry.Status == SiloStatus.Dead && LastUpdateOf(entry) < beforeDate.UtcDateTime,
            cancellationToken
        );

    /// <inheritdoc/>
    public Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken) =>
        RemoveAsync(static _ => true, cancellationToken);

    public async Task RemoveAsync(Func<MembershipEntry, bool> unwanted, CancellationToken cancellation)
    {
        MembershipAnswer table = await ReadAsync(cancellation);
        IEnumerable<ulong> tags = table
            .Rows.Where(row => unwanted(MembershipEntryCodec.Decode(row)))
            .Select(static row => row.Tag);
        foreach (ulong[] batch in tags.Chunk(RemoveMembershipRows.BatchMax))
            await DecideAsync(new RemoveMembershipRows(batch), cancellation);
    }

    Task IMembershipTable.InitializeMembershipTable(bool tryInitTableVersion) =>
        InitializeMembershipTableAsync(tryInitTableVersion, default);

    Task<MembershipTableData> IMembershipTable.ReadAll() => ReadAllAsync(default);

    Task<MembershipTableData> IMembershipTable.ReadRow(SiloAddress key) => ReadRowAsync(key, default);

    Task<bool> IMembershipTable.InsertRow(MembershipEntry entry, TableVersion tableVersion) =>
        InsertRowAsync(entry, tableVersion, default);

    Task<bool> IMembershipTable.UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        UpdateRowAsync(entry, etag, tableVersion, default);

    Task IMembershipTable.UpdateIAmAlive(MembershipEntry entry) => UpdateIAmAliveAsync(entry, default);

    Task IMembershipTable.CleanupDefunctSiloEntries(DateTimeOffset beforeDate) =>
        CleanupDefunctSiloEntriesAsync(beforeDate, default);

    Task IMembershipTable.DeleteMembershipTableEntries(string clusterId) =>
        DeleteMembershipTableEntriesAsync(clusterId, default);

    private static MembershipTableData ToData(MembershipAnswer table, Func<MembershipRow, bool> wanted) =>
        new(
            [.. table.Rows.Where(wanted).Select(row => Tuple.Create(MembershipEntryCodec.Decode(row), Text(row.Tag)))],
            new TableVersion(table.Version, Text((ulong)table.Version))
        );

    private static string Text(ulong number) => number.ToString(CultureInfo.InvariantCulture);

    private static DateTime LastUpdateOf(MembershipEntry entry) =>
        (entry.SuspectTimes ?? [])
            .Select(static vote => vote.Item2)
            .Append(entry.StartTime)
            .Append(entry.IAmAliveTime)
            .Max();

    // The table's ETag is its version, and Orleans only ever asks for the next one.
    private async Task<bool> PutAsync(
        MembershipEntry entry,
        ulong replacedTag,
        TableVersion next,
        CancellationToken cancellation
    )
    {
        int present = next.Version - 1;
        if (next.VersionEtag != Text((ulong)present))
            return false;
        MembershipRow row = MembershipEntryCodec.Encode(entry, (ulong)Random.Shared.NextInt64(1, long.MaxValue));
        return await DecideAsync(new PutMembershipRow(row, replacedTag, present), cancellation);
    }

    private async Task<MembershipAnswer> ReadAsync(CancellationToken cancellation)
    {
        CouncilAnswer answer = await council.AskAsync(new ReadMembership(), cancellation);
        return answer as MembershipAnswer ?? throw new CouncilRefusedException(answer.Error, answer.Message);
    }

    // False: the table has changed since it was read.
    private async Task<bool> DecideAsync(Command command, CancellationToken cancellation)
    {
        CouncilAnswer answer = await council.AskAsync(new CommandRequest(default, command), cancellation);
        if (answer is not CommandAnswer { Result: { } result })
            throw new CouncilRefusedException(answer.Error, answer.Message);
        return result.Error is RumError.None or RumError.StaleView
            ? result.Error == RumError.None
            : throw new CouncilRefusedException(result.Error, result.Message);
    }
}
