using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Council;

/// <summary>The council, wherever it is. Thread-safe.</summary>
internal interface ICouncil
{
    /// <summary>
    /// Asks and returns the answer, whatever it says. Throws <see cref="CouncilUnreachableException"/> when none came
    /// in time.
    /// </summary>
    Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation);

    /// <summary>
    /// Whether the leader is in this very process now: it knows without heartbeats that this process's silo lives.
    /// Where this can end, the silo must be given a reason to beat at once (<see cref="Control.Membership.News"/>).
    /// </summary>
    bool LeadsHere => false;
}

/// <summary>No answer from the council: the message names the address that was tried.</summary>
internal sealed class CouncilUnreachableException(string message, Exception? inner = null) : IOException(message, inner)
{
    /// <summary>Whether silos answered, though none for the council: the message says what it lacks.</summary>
    public bool SilosAnswer { get; init; }

    /// <summary>Whether silos said that they answer nobody without a key, which this process has not.</summary>
    public bool WantsKey { get; init; }

    /// <summary>Whether a silo completed the handshake, though it answered nothing after it.</summary>
    public bool HasHandshake { get; init; }
}

/// <summary>The council answered, but not with what was asked for.</summary>
internal sealed class CouncilRefusedException(RumError error, string message)
    : Exception($"the council refused: {message} ({error})")
{
    /// <summary>Why.</summary>
    public RumError Error { get; } = error;
}

/// <summary>Commands without a session. They throw <see cref="CouncilRefusedException"/>.</summary>
internal static class CouncilExtensions
{
    /// <summary>Returns the command's result, which may be an error.</summary>
    public static async Task<Result> DecideAsync(this ICouncil council, Command command, CancellationToken stop)
    {
        CouncilAnswer answer = await council.AskAsync(new CommandRequest(default, command), stop);
        return (answer as CommandAnswer)?.Result ?? throw new CouncilRefusedException(answer.Error, answer.Message);
    }

    /// <summary>For a silo's command about itself. Its only error is StaleView: that incarnation has ended.</summary>
    public static async Task<Result> ReportAsync(this ICouncil council, Command command, CancellationToken stop)
    {
        Result result = await council.DecideAsync(command, stop);
        return result.Error is RumError.None or RumError.StaleView
            ? result
            : throw new CouncilRefusedException(result.Error, result.Message);
    }
}
