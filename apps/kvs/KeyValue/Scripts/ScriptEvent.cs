namespace Rum.KeyValue.Scripts;

/// <summary>Why the interpreter returned: enum script_event of Native/script.h.</summary>
internal enum ScriptEvent
{
    Done,
    Call,
    CheckAcl,
    Sha1,
    Log,
    Stopped,
    NoMemory,
}
