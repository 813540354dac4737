using Rum.Core;
using Rum.Pager;
using Rum.Pager.Common;
using Rum.Pager.Session;

namespace Rum.Unit.Pager;

public sealed class RemoteCopierTests
{
    [Fact]
    public void A_copy_goes_page_by_page_where_no_more_can_be_held()
    {
        var pages = new AbsentPages(static length =>
            length > Layout.PageSize ? RumError.PinBudgetExceeded : RumError.None
        );
        new RemoteCopier(pages, new()).Copy(remote: 4000, local: 0, length: 5000, write: false);
        Assert.Equal([(4000, 96), (4096, 4096), (8192, 808)], pages.Copied);
        Assert.False(pages.Held);
    }

    [Fact]
    public void A_page_that_is_lost_is_an_error_and_is_not_touched()
    {
        var pages = new AbsentPages(static _ => RumError.ShardLost);
        CallException failure = Assert.Throws<CallException>(() =>
            new RemoteCopier(pages, new()).Copy(0, 0, 1, write: true)
        );
        Assert.Equal(RumError.ShardLost, failure.Error);
        Assert.Empty(pages.Copied);
    }

    /// <summary>Pages that are resident only while they are held.</summary>
    private sealed class AbsentPages(Func<long, RumError> hold) : IResidentAccess
    {
        public List<(long Address, long Length)> Copied { get; } = [];

        public bool Held { get; private set; }

        public bool PinsLeaveRoom => true;

        public RumError Hold(nint address, long length)
        {
            RumError error = hold(length);
            Held = error == RumError.None;
            return error;
        }

        public void EndHold(nint address, long length) => Held = false;

        public RumError TryCopy(nint remote, nint local, long length, bool write)
        {
            if (!Held)
                return RumError.Pending;
            Copied.Add((remote, length));
            return RumError.None;
        }

        public RumError TryPin(nint address, long length) => RumError.Pending;

        public void EndTryPin(nint address, long length) { }
    }
}
