using System.Threading.Channels;
using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>
/// Sends notes about the use of memory to the leader, one at a time, apart from the silo's own heartbeats. A note that
/// is lost is not sent again, because a newer one follows. Any thread.
/// </summary>
internal sealed class UsageFeed(CouncilRouter council)
{
    private const int WaitingMax = 1024;

    private readonly Channel<CouncilRequest> _notes = Channel.CreateBounded<CouncilRequest>(
        new BoundedChannelOptions(WaitingMax) { FullMode = BoundedChannelFullMode.DropOldest, SingleReader = true }
    );

    public void Post(CouncilRequest note) => _notes.Writer.TryWrite(note);

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await council.AskForGrainAsync(await _notes.Reader.ReadAsync(stop), stop);
            }
            catch (Exception e) when (e is CouncilUnreachableException or OperationCanceledException)
            {
                // Membership reports a council that does not answer.
            }
        }
    }
}
