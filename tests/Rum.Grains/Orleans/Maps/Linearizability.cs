namespace Rum.Grains.Tests.Maps;

/// <summary>
/// Checks the history of one key, which starts absent. It walks the calls and returns in time order, and keeps every
/// state that some order of the running calls explains (Lowe's just-in-time linearization).
/// </summary>
internal static class Linearizability
{
    /// <summary>The first operation that no order explains, and those around it; null if there is none.</summary>
    public static string? FindViolation(IReadOnlyCollection<Operation> history)
    {
        var events =
            from operation in history
            from returns in (bool[])[false, true]
            let time = returns ? operation.End : operation.Start
            where time != Operation.Never
            orderby time, returns
            select (operation, returns);
        var running = new Operation?[64];
        HashSet<(long Value, ulong Done)> states = [(0, 0)];
        foreach ((Operation operation, bool returns) in events)
        {
            int slot = Array.FindIndex(running, one => ReferenceEquals(one, returns ? operation : null));
            if (returns && (states = Finish(states, running, slot)).Count == 0)
            {
                IEnumerable<string> around = history
                    .Where(one => one.Start <= operation.End)
                    .OrderBy(static one => one.Start)
                    .TakeLast(20)
                    .Select(static one => $"{one.Start} to {one.End}: {one.Text}");
                return $"no order explains '{operation.Text}' at {operation.Start}:\n{string.Join('\n', around)}";
            }
            running[slot] = returns ? null : operation;
        }
        return null;
    }

    // The states in which the operation in a slot has taken effect, after any others that are running.
    private static HashSet<(long, ulong)> Finish(HashSet<(long Value, ulong Done)> seen, Operation?[] running, int slot)
    {
        HashSet<(long, ulong)> finished = [];
        var open = new Stack<(long Value, ulong Done)>(seen);
        while (open.TryPop(out (long Value, ulong Done) state))
        {
            if ((state.Done & (1UL << slot)) != 0)
            {
                finished.Add((state.Value, state.Done & ~(1UL << slot)));
                continue;
            }
            for (int next = 0; next < running.Length; next++)
            {
                ulong done = state.Done | (1UL << next);
                if (done != state.Done && running[next]?.Step(state.Value) is { } value && seen.Add((value, done)))
                    open.Push((value, done));
            }
        }
        return finished;
    }
}
