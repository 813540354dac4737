namespace Rum.KeyValue.Protocol;

/// <summary>Ends a command that has changed nothing and written no reply; the message is its error.</summary>
internal sealed class CommandException(string error) : Exception(error);
