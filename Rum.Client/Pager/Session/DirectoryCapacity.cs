using Rum.Core;
using Rum.Core.Council;
using Rum.Pager.Common;
using Rum.Pager.Files;

namespace Rum.Pager.Session;

/// <summary>How much a directory can hold, by the silos' memory and its tenant's quota. Copies do not count.</summary>
internal static class DirectoryCapacity
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    public static (long Total, long Free) Measure(CouncilSession council, FileService files, RemoteDirectory directory)
    {
        CouncilAnswer answer = council.Query(new Describe { WithDetails = false }, Patience);
        ClusterStatus status = (answer as StatusAnswer)?.Status
            ?? throw new CallException(answer.Error, answer.Message);
        int copies = ((ICouncilSession)council).Show(directory.Handle.Segment).Info.Copies;
        MemberStatus[] silos = [.. status.Members.Where(static it => it.Member.State == MemberState.Up)];
        // The council does not know how much of sparse segments is written.
        long[] used = ClusterNews.AskUse([.. silos.Select(static it => it.Member)]);
        long total = silos.Sum(static it => it.Offered) / copies,
            free =
                silos.Zip(used, static (silo, its) => Math.Max(0, silo.Offered - Math.Max(silo.Charged, its))).Sum()
                / copies;
        if (
            !KeyOwner.Of(council.Session.Value).IsTenant
            || status.Tenants is not [{ Limits.Bytes: not Quota.None } quota]
        )
            return (total, free);
        long spare;
        lock (files.Driver.Gate)
            spare = Math.Max(0, directory.BytesMax - directory.Table.TakenBytes);
        long allowed = (Math.Max(0, quota.Limits.Bytes - quota.Used.Bytes) / copies) + spare;
        return (Math.Min(total, quota.Limits.Bytes / copies), Math.Min(free, allowed));
    }
}
