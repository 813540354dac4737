namespace Rum.KeyValue.Network;

/// <summary>When a connection is served next.</summary>
internal enum AfterTurn
{
    /// <summary>When something arrives; never, if it is closed.</summary>
    Idle,

    /// <summary>At once: something may be left.</summary>
    Ready,

    /// <summary>When its replies may be sent.</summary>
    Held,
}
