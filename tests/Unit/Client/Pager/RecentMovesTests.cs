using Rum.Pager.Jobs;

namespace Rum.Unit.Tests.Pager;

public sealed class RecentMovesTests
{
    [Theory, InlineData(false), InlineData(true)]
    public void Freeing_a_destination_is_in_doubt_until_the_kernel_has_reported_everything(bool settles)
    {
        var moves = new RecentMoves();
        moves.Add(new(ChangeKind.Remap, 0, 8, To: 8));
        moves.Add(new(ChangeKind.Unmap, 0, 8));
        moves.Add(new(ChangeKind.Discard, 8, 8));
        Assert.False(moves.TakeDoubt());
        if (settles)
            moves.Settle();
        moves.Add(new(ChangeKind.Unmap, 15, 8));
        Assert.Equal(!settles, moves.TakeDoubt());
    }
}
