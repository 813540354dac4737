namespace Rum.KeyValue.Engine;

/// <summary>Is shown commands before a session of the engine gets them. It may call the engine itself.</summary>
internal unsafe delegate void CommandObserver(object session, byte* commands, int length);
