namespace GrainStateSample;

/// <summary>A document that is stored in remote memory.</summary>
public interface IDocumentGrain : IGrainWithIntegerKey
{
    /// <summary>Stores a new revision.</summary>
    Task SaveAsync(byte[] content);

    /// <summary>Returns the last revision, and deletes the document.</summary>
    Task<byte[]> TakeAsync();
}
