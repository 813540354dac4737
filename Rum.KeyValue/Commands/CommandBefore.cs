using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Commands;

/// <summary>A command before another in the engine's transaction, so that the other comes out right.</summary>
/// <param name="Add">Writes it, for the other one.</param>
/// <param name="Replies">Whether the client gets its reply instead of the other's.</param>
internal sealed record CommandBefore(Action<CommandFrame, CommandWriter> Add, bool Replies = false);
