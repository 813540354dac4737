using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Orleans;
using Orleans.Runtime;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using Rum.Core.Serialization;
using Rum.SharedMap.Wire;

namespace Rum;

/// <summary>Grain state in a shared map. An ETag is the version of the entry. Any thread.</summary>
internal sealed class RumGrainStorage(
    string provider,
    string serviceId,
    RumGrainStorageOptions options,
    IActivatorProvider activators
) : IGrainStorage, IDisposable
{
    // All attempts are the same request, so one that finds its own version stored has succeeded.
    private const int AttemptsMax = 3;

    private readonly RumSharedMap _map = new(options.Map);

    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        if (await _map.GetAsync(KeyOf(stateName, grainId)).ConfigureAwait(false) is not { } entry)
        {
            Reset(grainState);
            return;
        }
        grainState.State = options.GrainStorageSerializer.Deserialize<T>(new BinaryData(entry.Value))!;
        (grainState.ETag, grainState.RecordExists) = (ETagOf(entry.Version), true);
    }

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        string key = KeyOf(stateName, grainId);
        ReadOnlyMemory<byte> value = Serialize(stateName, grainId, grainState.State).ToMemory();
        MapRequest set = RumSharedMap.SetRequest(key, value, default);
        if (await SendAsync(set, grainState.ETag).ConfigureAwait(false) is { } stored)
            throw Conflict(stateName, grainId, grainState.ETag, stored);
        (grainState.ETag, grainState.RecordExists) = (ETagOf(set.Version), true);
    }

    public async Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        MapRequest remove = RumSharedMap.Request(MapOperation.Remove, KeyOf(stateName, grainId));
        if (await SendAsync(remove, grainState.ETag).ConfigureAwait(false) is { } stored)
            throw Conflict(stateName, grainId, grainState.ETag, stored);
        Reset(grainState);
    }

    public void Dispose() => _map.Dispose();

    // Null if the write holds; otherwise the version that it conflicts with. Once an attempt has been interrupted,
    // neither a conflict nor a refusal shows that nothing was written.
    private async Task<long?> SendAsync(MapRequest write, string? etag)
    {
        write = RumSharedMap.If(write, VersionOf(etag));
        RumSharedMapException? interrupted = null;
        for (int attempt = 0; attempt < AttemptsMax; attempt++)
        {
            try
            {
                MapReply reply = await _map.Client.SendAsync(write, default).ConfigureAwait(false);
                if (reply.Status != MapStatus.Conflict || (!write.Stores && reply.Version == 0))
                    return null;
                if (interrupted is null)
                    return reply.Version;
                break;
            }
            catch (RumSharedMapException e) when (e.Error == RumSharedMapError.OutcomeUnknown)
            {
                interrupted = e;
            }
            catch (RumSharedMapException) when (interrupted is not null)
            {
                break;
            }
        }
        throw interrupted!;
    }

    private static string ETagOf(long version) => version.ToString("x", CultureInfo.InvariantCulture);

    // No entry has version -1, so an ETag of another provider conflicts.
    private static long VersionOf(string? etag) =>
        string.IsNullOrEmpty(etag) ? 0
        : long.TryParse(etag, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long version) ? version
        : -1;

    private static InconsistentStateException Conflict(string state, GrainId grain, string? etag, long stored) =>
        new(
            $"State {state} of grain {grain} has changed since it was read, so nothing was written; read it again.",
            stored == 0 ? "" : ETagOf(stored),
            etag ?? ""
        );

    // A stored format. The lengths keep the parts apart, whatever characters they contain.
    private string KeyOf(string stateName, GrainId grainId)
    {
        string type = grainId.Type.ToString()!;
        string key =
            $"{serviceId.Length}:{serviceId}/{provider.Length}:{provider}/{stateName.Length}:{stateName}/"
            + $"{type.Length}:{type}/{grainId.Key}";
        return Encoding.UTF8.GetByteCount(key) <= RumSharedMap.MaxKeyBytes
            ? key
            : $"#{Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(key)))}";
    }

    private BinaryData Serialize<T>(string stateName, GrainId grainId, T state)
    {
        IGrainStorageSerializer serializer = options.GrainStorageSerializer;
        BinaryData bytes = serializer.Serialize(state);
        if (!(options.VerifyState ?? serializer is not OrleansGrainStorageSerializer))
            return bytes;
        T? copy;
        try
        {
            copy = serializer.Deserialize<T>(bytes);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw Refusal($"it: {e.Message} Mark its types [GenerateSerializer] and use plain collections", e);
        }
        return RoundTrip.FindLoss(state, copy) is { } member
            ? throw Refusal(
                $"{member}. Make it public and settable with no initial value, or mark it [JsonIgnore]",
                null
            )
            : bytes;

        InvalidOperationException Refusal(string what, Exception? cause) =>
            new(
                $"State {stateName} of grain {grainId} was not written, because {serializer.GetType().Name} would not "
                    + $"restore {what}. Or set RumGrainStorageOptions.GrainStorageSerializer to "
                    + "OrleansGrainStorageSerializer, which cannot read state that was stored as JSON.",
                cause
            );
    }

    private void Reset<T>(IGrainState<T> grainState) =>
        (grainState.State, grainState.ETag, grainState.RecordExists) = (
            activators.GetActivator<T>().Create(),
            null,
            false
        );
}
