using System.Numerics;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server;

/// <summary>
/// Copies shards from their leads while clients go on writing to both. First, of each lead, the write tokens of its
/// segments: before that
/// this silo takes no write there, or an old writer whom the lead would refuse could still write here. Then, shard by
/// shard, the extents, and
/// their pages where the lead has newer ones. The lead keeps nothing about it; whatever is lost is asked for again. A
/// new epoch begins the shard anew, for what was acknowledged in the old one may be at another lead only. Lives on the
/// page server's thread; allocates only when views change.
/// </summary>
internal sealed unsafe partial class Learner : IDisposable
{
    /// <summary>Requests under way at a time.</summary>
    internal const int Requests = 8;

    private const int PagesPerRequest = BackgroundTurns.PagesAlone;
    private const int ShortAfter = 3;
    private const long PatienceNs = 20_000_000,
        PatienceNsMax = 1_000_000_000,
        RefusedNs = 10_000_000;

    private enum Asked : byte
    {
        Nothing,
        Tokens,
        Extents,
        Versions,
        Old, // of this silo's own files
        Pages,
    }

    private struct Request
    {
        public Asked What;
        public ulong Segment,
            Page; // of the first page, or the cursor
        public ulong Pending; // a bit per page that has not come
        public long DueNs,
            FirstNs; // FirstNs: when it was asked first
        public bool Short; // the answer is to come in short frames
        public uint Counter;
        public int Tries,
            FirstAssembly;
        public OldRead? Old; // null until there are old pages to look for
        public ushort Count;
    }

    private sealed class Course(Lesson lesson, ulong decree, int firstDrop)
    {
        public Lesson Lesson => lesson;

        /// <summary>
        /// Drops before this one were carried out before this silo was a replica of the shard. What its lead has of
        /// those pages may be younger: writes go to a replica, but did not come here then.
        /// </summary>
        public int FirstDrop => firstDrop;

        /// <summary>The decree of the view in which it was first seen at this epoch: tokens must be as new.</summary>
        public ulong Since => decree;

        public bool HasTokens,
            Done;
    }

    private readonly Incarnation _incarnation;
    private readonly WakeEvent _wake;
    private readonly PagePool _pool;
    private readonly CopyRoutes _routes;
    private readonly PageServerOptions _options;
    private readonly BackgroundTurns _turns = new();
    private readonly Request[] _requests = new Request[Requests];
    private readonly PageAssemblies _assemblies = new(Requests * PagesPerRequest);
    private readonly CopyEntry[] _extents = new CopyEntry[Layout.PageSize / CopyEntry.Size];
    private readonly List<(SegmentId Segment, long First, long End)> _dropped = [];
    private long _exhausted,
        _mixed;
    private ServerView? _view;
    private Course[] _courses = [];
    private readonly Dictionary<ushort, Course> _byShard = [];
    private (ShardId, uint)[] _learned = [];
    private Course? _course; // whose pages are being copied
    private int _extentCount,
        _extentNext;
    private int _pageNext;
    private ulong _cursor;
    private bool _allListed;
    private long _turnNs,
        _pagesLearned;
    private PathWidth _way; // from the leads

    public Learner(Incarnation incarnation, WakeEvent wake, PagePool pool, CopyRoutes routes, PageServerOptions options)
    {
        (_incarnation, _wake, _pool, _routes, _options) = (incarnation, wake, pool, routes, options);
        for (int i = 0; i < Requests; i++)
            _requests[i].FirstAssembly = -1;
        _old = options.OldPages;
    }

    /// <summary>Whether there is something to learn still.</summary>
    public bool Active { get; private set; }

    /// <summary>
    /// When there is more to ask for, which waits for clients of this silo; <see cref="long.MaxValue"/>: nothing waits
    /// for that.
    /// </summary>
    public long TurnNs => Active ? _turnNs : long.MaxValue;

    /// <summary>Shards learned under the view in force. Any thread.</summary>
    public IReadOnlyList<(ShardId Shard, uint Epoch)> Learned => Volatile.Read(ref _learned);

    /// <summary>Pages copied since the start. Any thread.</summary>
    public long PagesLearned => Volatile.Read(ref _pagesLearned);

    /// <summary>Takes up the lessons of a new view; those that stand in the same epoch as before go on.</summary>
    public void Begin(ServerView view)
    {
        _view = view;
        Lesson[] lessons = Array.FindAll(view.Lessons, lesson => _pool.Place.Owns(lesson.Shard.Value));
        var courses = new Course[lessons.Length];
        for (int i = 0; i < courses.Length; i++)
        {
            Lesson lesson = lessons[i];
            Course? before = _byShard.GetValueOrDefault(lesson.Shard.Value);
            courses[i] =
                before?.Lesson == lesson
                    ? before
                    : new Course(lesson, view.Decree, before?.FirstDrop ?? _dropped.Count);
        }
        _courses = courses;
        _byShard.Clear();
        foreach (Course course in courses)
            _byShard[course.Lesson.Shard.Value] = course;
        if (_course is not null && !courses.Contains(_course))
            Abandon();
        if (courses.Length == 0)
            _dropped.Clear();
        Publish();
    }

    /// <summary>Whether the tokens of a shard's lead are known here.</summary>
    public bool HasTokens(ushort shard) => _byShard.TryGetValue(shard, out Course? course) && course.HasTokens;

    /// <summary>
    /// Pages that the council had dropped: what a lead that hasn't yet may still send of them isn't taken.
    /// </summary>
    public void Dropped(SegmentId segment, long first, long count)
    {
        if (_courses.Length > 0)
            _dropped.Add((segment, first, first + count));
    }

    /// <summary>A client asked this silo for something.</summary>
    public void ClientAsked(long nowNs) => _turns.ClientAsked(nowNs);

    /// <summary>Asks for what is due. Returns how much there was to do.</summary>
    public int Poll(long nowNs)
    {
        int done = 0;
        _assemblies.TakeBack();
        for (int i = 0; i < Requests; i++)
        {
            if (_requests[i].What == Asked.Old && !_requests[i].Old!.UnderWay)
                TakeOld(ref _requests[i]);
            if (_requests[i].What == Asked.Nothing || nowNs < _requests[i].DueNs)
                continue;
            Send(i, nowNs);
            done++;
        }
        _turnNs = long.MaxValue;
        for (int i = 0; i < Requests; i++)
        {
            if (_requests[i].What != Asked.Nothing || !Next(ref _requests[i], nowNs))
                continue;
            Send(i, nowNs);
            done++;
        }
        return done;
    }

    public void Dispose() => _assemblies.Dispose();

    /// <summary>What to ask next; false: nothing for now.</summary>
    private bool Next(ref Request request, long nowNs)
    {
        if (_course is { HasTokens: true })
            return NextOfCourse(ref request, nowNs);
        foreach (ref Request other in _requests.AsSpan())
            if (other.What != Asked.Nothing)
                return false;
        // Tokens of all leads before pages of any: writes wait for them.
        _course = Array.Find(_courses, static course => !course.HasTokens)
            ?? Array.Find(_courses, static course => !course.Done);
        if (_course is null)
            return false;
        if (_course.HasTokens)
        {
            (_cursor, _allListed, _extentCount, _extentNext, _pageNext) = (0, false, 0, 0, 0);
            return NextOfCourse(ref request, nowNs);
        }
        request.What = Asked.Tokens;
        request.Page = 0;
        return true;
    }

    private bool NextOfCourse(ref Request request, long nowNs)
    {
        while (_extentNext < _extentCount)
        {
            int end = _extents[_extentNext].End;
            int pages = Math.Min(_turns.Take(nowNs), end - _pageNext);
            if (pages == 0)
            {
                _turnNs = _turns.DueNs;
                return false;
            }
            ref CopyEntry extent = ref _extents[_extentNext];
            request.What =
                _pool.Kept.Has(extent.Segment, extent.Extent) || MayHave(ref request, extent.Segment, extent.Extent)
                    ? Asked.Versions
                    : Asked.Pages;
            request.Segment = extent.Segment;
            request.Page = ((ulong)extent.Extent * Layout.PagesPerExtent) + (ulong)_pageNext;
            request.Count = (ushort)pages;
            request.Pending = ulong.MaxValue >> (64 - pages);
            _pageNext += pages;
            if (_pageNext == end)
                (_pageNext, _extentNext) = (0, _extentNext + 1);
            return true;
        }
        foreach (ref Request other in _requests.AsSpan())
            if (other.What != Asked.Nothing)
                return false;
        if (!_allListed)
        {
            request.What = Asked.Extents;
            request.Page = _cursor;
            return true;
        }
        _course!.Done = true;
        _course = null;
        Publish();
        _options.ShardLearned?.Invoke();
        return false;
    }

    private void Send(int index, long nowNs)
    {
        ref Request request = ref _requests[index];
        if (request.Tries == 0)
        {
            request.Counter++;
            request.FirstNs = nowNs;
            request.Short = _way.Narrow && _way.BeginsShort(nowNs);
        }
        request.Short |= request.Tries >= ShortAfter;
        long timeoutNs = Math.Max(PatienceNs, 2 * _roundTripNs);
        request.DueNs = nowNs + Math.Min(timeoutNs << Math.Min(request.Tries, 8), PatienceNsMax);
        (ServerPort port, PeerAddress peer) = _routes.Choose(
            _course!.Lesson,
            request.What == Asked.Pages,
            request.Tries++,
            nowNs
        );
        if (port.IsFull && !port.Flush())
            return;
        if (request.What == Asked.Versions)
        {
            var versions = (ListVersionsRequest*)Start(port, index, FrameType.ListVersions);
            (versions->Segment, versions->FirstPage, versions->PageCount) = (
                request.Segment,
                request.Page,
                request.Count
            );
            versions->RequiredViewIndex = _course.Since;
            port.Add(peer, null);
            return;
        }
        if (request.What != Asked.Pages)
        {
            FrameType type = request.What == Asked.Tokens ? FrameType.ListSegments : FrameType.ListExtents;
            var list = (ListRequest*)Start(port, index, type);
            list->Cursor = request.Page;
            list->RequiredViewIndex = _course.Since;
            port.Add(peer, null);
            return;
        }
        // The primary knows only its own end of the path.
        bool narrow = FrameCodec.PagePart(port.Driver.MaxPayloadTo(peer)) <= FrameCodec.ShortPayload;
        // One frame for each run of pages that miss: at first that is one for all.
        for (ulong left = request.Pending; left != 0; )
        {
            if (port.IsFull && !port.Flush())
                return;
            int first = BitOperations.TrailingZeroCount(left),
                run = BitOperations.TrailingZeroCount(~(left >> first));
            var read = (ReadRequest*)Start(port, index, FrameType.Read);
            read->Header.Flags |= FrameFlags.Copy | (request.Tries > 1 ? FrameFlags.Resend : FrameFlags.None);
            if (narrow)
                read->Header.Flags |= FrameFlags.Short;
            read->Segment = request.Segment;
            read->FirstPage = request.Page + (ulong)first;
            read->PageCount = (ushort)run;
            port.Add(peer, null);
            left &= ~(((1UL << run) - 1) << first);
        }
    }

    private FrameHeader* Start(ServerPort port, int index, FrameType type)
    {
        FrameHeader* header = port.Begin(type);
        header->Flags = _requests[index].Tries == 1 ? FrameFlags.Original : FrameFlags.None;
        // A small MTU and a faulty offload look alike from here.
        if (_requests[index].Short)
            header->Flags |= FrameFlags.Short | FrameFlags.Unsegmented;
        header->Generation = _view!.Generation;
        header->Epoch = _course!.Lesson.Epoch;
        header->Incarnation = _course.Lesson.Lead.Value;
        header->Session = _incarnation.Value;
        var request = (AnyRequest*)header;
        request->RequestSlot = (uint)index;
        request->RequestCounter = _requests[index].Counter;
        header->Shard = _course.Lesson.Shard.Value;
        return header;
    }

    private void End(ref Request request)
    {
        _assemblies.RemoveAll(ref request.FirstAssembly);
        request.What = Asked.Nothing;
        request.Tries = 0;
        request.DueNs = 0;
        // What still comes of it belongs to nobody.
        request.Counter++;
    }

    private void Abandon()
    {
        for (int i = 0; i < Requests; i++)
            End(ref _requests[i]);
        _course = null;
    }

    private void Publish()
    {
        Volatile.Write(
            ref _learned,
            [
                .. _courses
                    .Where(static course => course.Done)
                    .Select(static course => (course.Lesson.Shard, course.Lesson.Epoch)),
            ]
        );
        Active = Array.Exists(_courses, static course => !course.Done);
    }
}
