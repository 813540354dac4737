using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.Diagnostics;
using Rum.Native;
using Rum.Session;

namespace Rum;

// Publishing, following, listing and granting names.
public sealed partial class RumClient
{
    private static readonly TimeSpan FollowPause = TimeSpan.FromSeconds(1);

    /// <summary>Begins a new version of a name, filled with zeros. The name need not exist.</summary>
    /// <param name="name">The name under which it will be published.</param>
    /// <param name="bytes">1 to <see cref="Layout.MaxSegmentSize"/>. The draft can be resized later.</param>
    /// <param name="allocation">Its copies, place and charging. They are not taken from earlier versions.</param>
    /// <param name="cancellationToken">Ends the waiting; a draft that is created afterwards is freed again.</param>
    /// <exception cref="SegmentBusyException">The name has a writer.</exception>
    /// <exception cref="OutOfRemoteMemoryException">It exceeds the silos' capacity or the quota.</exception>
    /// <exception cref="RumConfigurationException">A silo is older than RUM 0.4.</exception>
    public ValueTask<RumDraft> CreateDraftAsync(
        string name,
        long bytes,
        RumAllocation allocation = default,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(bytes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(bytes, Layout.MaxSegmentSize);
        return DraftAsync(name, bytes, RumAllocation.OfDraft(name, allocation), cancellationToken);
    }

    /// <summary>
    /// Begins a new version of a name as a copy-on-write clone of its current segment. It has the same length, copies
    /// and silos, and needs as much capacity and quota.
    /// </summary>
    /// <exception cref="SegmentNotFoundException">The name has no segment.</exception>
    /// <exception cref="SegmentBusyException">It is not published, and has a writer or is open here.</exception>
    /// <exception cref="OutOfRemoteMemoryException">It exceeds the silos' capacity or the quota.</exception>
    /// <exception cref="RumConfigurationException">A silo is older than RUM 0.4.</exception>
    public ValueTask<RumDraft> CloneDraftAsync(string name, CancellationToken cancellationToken = default) =>
        DraftAsync(name, 0, RumAllocation.Named(name), cancellationToken);

    /// <summary>
    /// Opens the published version of a name as soon as there is one, and then each next one. Dispose every version:
    /// until then it stays unchanged and keeps its memory. Versions that are superseded before the loop asks for them
    /// are skipped. For concurrent requests, use <see cref="RumFollower"/>.
    /// </summary>
    /// <remarks>
    /// It logs a warning and keeps waiting while the silos do not answer, and while the name's segment has lost pages
    /// or is not published. After a client of <c>AddRumClient</c> has reconnected, it opens the current version again.
    /// </remarks>
    /// <exception cref="SessionExpiredException">The session was lost, and the client does not reconnect.</exception>
    /// <exception cref="RumException">With <see cref="RumError.Forbidden"/>: the name's grant was revoked.</exception>
    /// <exception cref="RumConfigurationException">A silo is older than RUM 0.4.</exception>
    public async IAsyncEnumerable<RumSegment> FollowAsync(
        string name,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        RumSegment? last = null;
        while (true)
        {
            try
            {
                last = await OpenNextAsync(name, last, cancellationToken).ConfigureAwait(false);
            }
            catch (RumException failure) when (IsTransient(failure))
            {
                RumClientLog.FollowWaits(_logger, UserText.Printable(name), failure.Message);
                await Task.Delay(FollowPause, cancellationToken).ConfigureAwait(false);
                continue;
            }

            yield return last;
        }
    }

    /// <summary>
    /// The names of this client's tenant that begin with a prefix, in the order of their UTF-8 bytes. A client without
    /// a tenant gets the names that have none.
    /// </summary>
    /// <exception cref="RumConfigurationException">A silo is older than RUM 0.4.</exception>
    public ValueTask<IReadOnlyList<RumNameInfo>> ListNamesAsync(
        string prefix = "",
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(prefix);
        if (prefix.Contains('\0', StringComparison.Ordinal))
            throw new ArgumentException("No stored name contains U+0000.", nameof(prefix));
        return CallAsync(ListAsync, cancellationToken);

        async ValueTask<IReadOnlyList<RumNameInfo>> ListAsync(ClientSession session)
        {
            var names = new List<RumNameInfo>();
            await session
                .ControlAsync("list names", () => Calls.ListNames(prefix, names), null, cancellationToken)
                .ConfigureAwait(false);
            return names;
        }
    }

    /// <summary>
    /// Lets another tenant read a segment or directory of this client's tenant, and all later versions of that name.
    /// The reader opens it as <c>rum://OWNER/NAME</c>.
    /// </summary>
    /// <exception cref="SegmentNotFoundException">This tenant has nothing with that name.</exception>
    /// <exception cref="RumConfigurationException">A silo is older than RUM 0.5.</exception>
    public ValueTask GrantAsync(string name, string tenant, CancellationToken cancellationToken = default) =>
        SetGrantAsync(name, tenant, on: true, cancellationToken);

    /// <summary>Takes a grant back. The reader's opens fail from now on, and it loses what it has open.</summary>
    /// <exception cref="SegmentNotFoundException">The name was never granted to that tenant.</exception>
    public ValueTask RevokeAsync(string name, string tenant, CancellationToken cancellationToken = default) =>
        SetGrantAsync(name, tenant, on: false, cancellationToken);

    private async ValueTask SetGrantAsync(string name, string tenant, bool on, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentException.ThrowIfNullOrEmpty(tenant);
        if (!new Grant("", name, tenant).IsSound)
            throw new ArgumentException(Grant.Expected);
        await CallAsync(SetAsync, cancellationToken).ConfigureAwait(false);

        async ValueTask<bool> SetAsync(ClientSession session)
        {
            await session
                .ControlAsync(
                    on ? "grant" : "revoke",
                    () => LibRum.rum_client_set_grant(name, tenant, on ? 1 : 0),
                    null,
                    cancellationToken
                )
                .ConfigureAwait(false);
            return on;
        }
    }

    // A client that reconnects by itself keeps trying, whatever an attempt has failed with.
    private bool IsTransient(RumException failure) =>
        failure is RumUnavailableException
        || (_keeper is not null && (failure is SessionExpiredException || Session.IsLost));

    private async ValueTask<RumDraft> DraftAsync(
        string name,
        long bytes,
        RumAllocation named,
        CancellationToken cancellationToken
    )
    {
        ValueTask<RumSegment> mapping = CallAsync(
            session => RumSegment.DraftAsync(session, bytes, named, cancellationToken),
            cancellationToken
        );
        return new RumDraft(name, await NamingAsync(name, mapping).ConfigureAwait(false));
    }

    private async ValueTask<RumSegment> OpenNextAsync(
        string name,
        RumSegment? last,
        CancellationToken cancellationToken
    )
    {
        SegmentKey key = SegmentKey.FromName(name);
        ClientSession session = await SessionAsync(cancellationToken).ConfigureAwait(false);
        // The handles of an earlier session are closed.
        RumSegmentState state =
            last is not null && last.Session == session.Native
                ? new() { Version = last.Id.Value, Length = last.Length }
                : default;
        ulong known = state.Version;
        while (true)
        {
            state = await NamingAsync(name, NameWait.RunAsync(session, key, state, cancellationToken))
                .ConfigureAwait(false);
            if (state.IsLost)
                RumClientLog.FollowWaits(_logger, UserText.Printable(name), "its segment has lost pages.");
            else if (
                state.Exists
                && state.Version != known
                && await TryOpenPublishedAsync(name, cancellationToken).ConfigureAwait(false) is { } next
            )
                return next;
        }
    }

    private async ValueTask<RumSegment?> TryOpenPublishedAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            RumSegment segment = await OpenAsync(name, RumAccess.Read, cancellationToken).ConfigureAwait(false);
            if (segment.IsPublished)
                return segment;
            RumClientLog.FollowWaits(_logger, UserText.Printable(name), "its segment is not published.");
            await segment.DisposeAsync().ConfigureAwait(false);
        }
        catch (SegmentNotFoundException)
        {
            // It was deleted after the notice.
        }

        return null;
    }
}
