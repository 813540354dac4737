namespace Rum.S3.Store;

/// <summary>The silos haven't confirmed lately that the store is this server's: what it read may be old.</summary>
internal sealed class StaleException()
    : Exception("The silos do not answer, and another server may have taken over the store. Try again.");
