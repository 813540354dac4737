using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Threading.Tasks.Sources;
using Rum.Core;
using Rum.Session;

namespace Rum.Native;

/// <summary>
/// An operation on a file while librum.so has it, told of its end by a task or by a function. They are used again and
/// again, so that none allocates.
/// </summary>
internal sealed unsafe class FileCall : IValueTaskSource<int>, IValueTaskSource
{
    private const int SparesMax = 256;

    private static readonly Stack<FileCall> Spares = new(SparesMax);

    [ThreadStatic]
    private static FileCall? t_spare;

    // Functions that are being told of ends which came at once: each may have begun the next operation.
    [ThreadStatic]
    private static int t_telling;

    private ManualResetValueTaskSourceCore<int> _task = new() { RunContinuationsAsynchronously = true };
    private UseGate _gate = null!;
    private MemoryHandle _pin;
    private RumFileCompletion? _done;
    private object? _state;

    private FileCall() { }

    /// <summary>Reads. The gate, which was entered for it, is left at its end.</summary>
    internal static ValueTask<int> Read(UseGate gate, nint file, long offset, Memory<byte> to)
    {
        FileCall call = Take(gate, to);
        int code = call.Begin(file, offset, call._pin.Pointer, to.Length, write: false, out long bytes);
        if (code == (int)RumError.Pending)
            return new ValueTask<int>(call, call._task.Version);
        Exception? failure = call.End(code);
        call.Give();
        return failure is null ? new ValueTask<int>((int)bytes) : ValueTask.FromException<int>(failure);
    }

    /// <summary>Writes, else the same.</summary>
    internal static ValueTask Write(UseGate gate, nint file, long offset, ReadOnlyMemory<byte> from)
    {
        FileCall call = Take(gate, from);
        int code = call.Begin(file, offset, call._pin.Pointer, from.Length, write: true, out _);
        if (code == (int)RumError.Pending)
            return new ValueTask(call, call._task.Version);
        Exception? failure = call.End(code);
        call.Give();
        return failure is null ? default : ValueTask.FromException(failure);
    }

    /// <summary>Reads or writes, and tells a function of the end.</summary>
    internal static void Start(
        UseGate gate,
        nint file,
        long offset,
        nint buffer,
        int length,
        bool write,
        RumFileCompletion done,
        object? state,
        bool isAwaited
    )
    {
        FileCall call = Take(gate);
        (call._done, call._state) = (done, state);
        int code = call.Begin(file, offset, (void*)buffer, length, write, out long bytes, isAwaited);
        if (code == (int)RumError.Pending)
            return;
        t_telling++;
        try
        {
            call.Complete(bytes, code);
        }
        finally
        {
            t_telling--;
        }
    }

    int IValueTaskSource<int>.GetResult(short token) => Result(token);

    void IValueTaskSource.GetResult(short token) => Result(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _task.GetStatus(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _task.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _task.OnCompleted(continuation, state, token, flags);

    void IValueTaskSource.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _task.OnCompleted(continuation, state, token, flags);

    private static FileCall Take(UseGate gate, ReadOnlyMemory<byte> buffer)
    {
        MemoryHandle pin;
        try
        {
            pin = buffer.Pin();
        }
        catch
        {
            gate.Exit();
            throw;
        }
        FileCall call = Take(gate);
        call._pin = pin;
        return call;
    }

    private static FileCall Take(UseGate gate)
    {
        FileCall? call = t_spare;
        t_spare = null;
        if (call is null)
        {
            lock (Spares)
                Spares.TryPop(out call);
        }

        call ??= new FileCall();
        call._gate = gate;
        return call;
    }

    private void Give()
    {
        if (t_spare is null)
        {
            t_spare = this;
            return;
        }

        lock (Spares)
        {
            if (Spares.Count < SparesMax)
                Spares.Push(this);
        }
    }

    private int Begin(
        nint file,
        long offset,
        void* buffer,
        int length,
        bool write,
        out long bytes,
        bool isAwaited = false
    )
    {
        // Freed by whoever sees the end. A handle for good would keep calls whose tasks nobody awaits.
        GCHandle self = GCHandle.Alloc(this);
        int code;
        fixed (long* done = &bytes)
            code = LibRum.rum_client_file_start(
                file,
                offset,
                buffer,
                length,
                write ? 1 : 0,
                t_telling,
                isAwaited ? 1 : 0,
                &Ended,
                GCHandle.ToIntPtr(self),
                done
            );
        if (code != (int)RumError.Pending)
            self.Free();
        return code;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void Ended(nint state, long bytes, int code)
    {
        GCHandle self = GCHandle.FromIntPtr(state);
        var call = (FileCall)self.Target!;
        self.Free();
        if (call._done is not null)
        {
            call.Complete(bytes, code);
            return;
        }

        Exception? failure = call.End(code);
        if (failure is null)
            call._task.SetResult((int)bytes);
        else
            call._task.SetException(failure);
    }

    private void Complete(long bytes, int code)
    {
        Exception? failure = End(code);
        (RumFileCompletion done, object? state) = (_done!, _state);
        (_done, _state) = (null, null);
        Give();
        done(
            state,
            (int)bytes,
            failure is null ? null : failure as RumException ?? new RumException((RumError)code, failure.Message)
        );
    }

    private Exception? End(int code)
    {
        // The words belong to this thread's last call: take them first.
        Exception? failure = code == 0 ? null : RumErrors.LastFailure(code);
        _pin.Dispose();
        _pin = default;
        _gate.Exit();
        return failure;
    }

    private int Result(short token)
    {
        try
        {
            return _task.GetResult(token);
        }
        finally
        {
            _task.Reset();
            Give();
        }
    }
}
