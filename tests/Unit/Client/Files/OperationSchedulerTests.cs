using Rum.Pager.Files;

namespace Rum.Unit.Files;

public sealed class OperationSchedulerTests
{
    private readonly OperationScheduler _scheduler = new();

    [Fact]
    public void A_long_operation_goes_on_behind_the_others()
    {
        (FileOperation first, FileOperation second) = (Begun(), Begun());
        _scheduler.EndTurn(FileTurn.More);
        Assert.Same(second, _scheduler.Next);
        _scheduler.EndTurn(FileTurn.More);
        Assert.Same(first, _scheduler.Next);
    }

    [Fact]
    public void An_operation_is_woken_only_by_what_it_waits_for()
    {
        FileOperation operation = Begun();
        _scheduler.EndTurn(FileTurn.PageLater);
        _scheduler.LookAgain();
        _scheduler.WakeWaiting();
        Assert.Null(_scheduler.Next);
        _scheduler.PageReleased();
        _scheduler.WakeWaiting();
        Assert.Same(operation, _scheduler.Next);
    }

    [Fact]
    public void An_operation_ends_with_its_last_request()
    {
        FileOperation operation = Begun();
        operation.Requests = 1;
        _scheduler.EndTurn(FileTurn.Begun);
        Assert.Null(_scheduler.TakeEnded());
        operation.Requests = 0;
        _scheduler.EndIfDone(operation);
        Assert.Same(operation, _scheduler.TakeEnded());
        Assert.Equal(0, _scheduler.Outstanding);
    }

    private FileOperation Begun()
    {
        FileOperation operation = _scheduler.TryTake()!;
        _scheduler.Begin(operation);
        return operation;
    }
}
