namespace GrainStateSample;

/// <summary>Deactivates after each call, so that its state is only in RUM between calls.</summary>
public sealed class DocumentGrain([PersistentState("document", "rum")] IPersistentState<List<byte[]>> revisions)
    : Grain,
        IDocumentGrain
{
    /// <inheritdoc/>
    public Task SaveAsync(byte[] content)
    {
        DeactivateOnIdle();
        revisions.State.Add(content);
        return revisions.WriteStateAsync();
    }

    /// <inheritdoc/>
    public async Task<byte[]> TakeAsync()
    {
        DeactivateOnIdle();
        byte[] content = revisions.State[^1];
        await revisions.ClearStateAsync();
        return content;
    }
}
