namespace Rum.Session;

/// <summary>
/// A call of the control plane; <paramref name="undo"/> takes it back when it succeeded after it was cancelled.
/// <paramref name="ended"/> comes last in any case, which may be later than its task's end.
/// </summary>
internal sealed class ControlCall(Func<int> call, Action? undo = null, Action? ended = null) : WaitCall
{
    protected override int Invoke() => call();

    protected override void Undo() => undo?.Invoke();

    protected override void Ended() => ended?.Invoke();
}
