namespace Rum.KeyValue.Engine;

/// <summary>
/// Is shown commands before a session of the engine gets them, and may call the engine itself. Without a session, it
/// must not: a call that began before the observer was added goes on with commands that it was not shown.
/// </summary>
internal unsafe delegate void CommandObserver(object? session, byte* commands, int length);
