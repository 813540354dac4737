using Rum.Core.Council;

namespace Rum.Silo.Control;

/// <summary>Takes the commands and heartbeats of programs to the council on a way of its own: through grains.</summary>
internal interface IRequestCarrier
{
    /// <summary>Why requests must go directly to the council now; empty while it carries them.</summary>
    string Trouble { get; }

    /// <summary>
    /// Carries a command or a heartbeat. <paramref name="answer"/> is called once, on any thread; null: it could not be
    /// carried in time, and goes directly to the council. Returns at once.
    /// </summary>
    void Carry(CouncilRequest request, Action<CouncilAnswer?> answer);
}
