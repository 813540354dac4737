using Rum.KeyValue.Protocol;
using static Rum.KeyValue.Scripts.LuaLibrary;

namespace Rum.KeyValue.Scripts;

/// <summary>Runs one script at a time, and stops it on request or at its time limit.</summary>
internal sealed unsafe class LuaInterpreter : IDisposable
{
    private readonly TimeSpan _timeMax;
    private readonly Thread _watchdog;

    // Held while the library is in use, except to stop a script.
    private readonly Lock _use = new();

    // Guards the fields below; the watchdog waits on it.
    private readonly object _state = new();
    private nint _vm;
    private bool _isRunning,
        _isDisposed;
    private long _deadlineMs;
    private string? _stopError;

    public LuaInterpreter(TimeSpan timeMax)
    {
        _timeMax = timeMax;
        _vm = rum_script_new();
        if (_vm == 0)
            throw new InsufficientMemoryException("Cannot map the stack for scripts; raise ulimit -v.");
        _watchdog = new Thread(Watch) { IsBackground = true, Name = "script watchdog" };
        _watchdog.Start();
    }

    /// <summary>The reply to a script's request, which must stay unchanged until the next one.</summary>
    public delegate ReadOnlySpan<byte> Answer(ScriptEvent request, CommandFrame words, bool inResp3);

    /// <summary>Whether the running script has begun to write, so that it cannot be killed.</summary>
    public bool HasWritten { get; private set; }

    /// <summary>False: the script does not compile, and the reply has the error.</summary>
    public bool TryCompile(Script script, ReplyWriter reply)
    {
        int before = reply.Written.Length;
        Run(script, default(Job), null, reply);
        return reply.Written.Length == before;
    }

    /// <summary>Runs a script and writes its reply.</summary>
    public void Run(Script script, ScriptInput input, Answer answer, ReplyWriter reply)
    {
        ReadOnlySpan<byte> words = input.Words;
        // Null would mean to compile only.
        fixed (byte* start = words.IsEmpty ? " "u8 : words)
        {
            var job = new Job
            {
                Words = start,
                WordsLength = words.Length,
                Keys = input.Keys,
                Arguments = input.Arguments,
                Resp3 = reply.IsResp3 ? 1 : 0,
            };
            Run(script, job, answer, reply);
        }
    }

    /// <summary>Before each write of the running script. False: it is being stopped, and must not write.</summary>
    public bool TryBeginWrite()
    {
        lock (_state)
        {
            HasWritten |= _stopError is null;
            return _stopError is null;
        }
    }

    /// <summary>SCRIPT KILL, from any thread. Returns the error if no script was stopped.</summary>
    public string? Kill()
    {
        lock (_state)
        {
            if (!_isRunning)
                return "NOTBUSY No scripts in execution right now.";
            if (HasWritten)
                return "UNKILLABLE Sorry the script already executed write commands against the dataset. "
                    + "You can either wait the script termination or kill the server in a hard way using the "
                    + "SHUTDOWN NOSAVE command.";
            Stop("ERR Script killed by user with SCRIPT KILL...");
            return null;
        }
    }

    /// <summary>Frees all compiled scripts.</summary>
    public void Reset()
    {
        lock (_use)
        {
            ObjectDisposedException.ThrowIf(_vm == 0, this);
            rum_script_reset(_vm);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_state)
        {
            _isDisposed = true;
            Stop("ERR the script was stopped because the server is shutting down.");
            Monitor.Pulse(_state);
        }
        _watchdog.Join();
        lock (_use)
        {
            if (_vm != 0)
                rum_script_free(_vm);
            _vm = 0;
        }
    }

    private void Run(Script script, Job job, Answer? answer, ReplyWriter reply)
    {
        using Lock.Scope use = _use.EnterScope();
        Begin();
        try
        {
            Message message = default;
            ScriptEvent happened;
            fixed (
                byte* sha = script.ShaBytes,
                    source = script.Body
            )
            {
                job.Sha = sha;
                job.Source = source;
                job.SourceLength = script.Body.Length;
                happened = rum_script_start(_vm, &job, &message);
            }
            while (happened is not (ScriptEvent.Done or ScriptEvent.Stopped or ScriptEvent.NoMemory))
            {
                var words = new CommandFrame(message.Bytes, message.Count);
                ReadOnlySpan<byte> said = answer!(happened, words, message.Resp3 != 0);
                fixed (byte* start = said)
                    happened = rum_script_resume(_vm, start, said.Length, &message);
            }
            if (happened == ScriptEvent.Done)
                reply.Raw(message.Bytes);
            else
                reply.Error($"{WhyAbandoned(happened)} script: {script.Sha}");
        }
        finally
        {
            lock (_state)
                _isRunning = false;
            rum_script_end(_vm);
        }
    }

    private string? WhyAbandoned(ScriptEvent happened)
    {
        lock (_state)
            return happened == ScriptEvent.Stopped
                ? _stopError
                : "ERR not enough memory: a script may use 512 MiB, and 256 MiB for one value. Split its work.";
    }

    private void Begin()
    {
        lock (_state)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_isRunning)
                throw new InvalidOperationException("A script cannot run another script.");
            rum_script_begin(_vm);
            (_isRunning, HasWritten, _stopError) = (true, false, null);
            _deadlineMs = Environment.TickCount64 + (long)_timeMax.TotalMilliseconds;
        }
    }

    private void Stop(string error)
    {
        if (!_isRunning || _stopError is not null)
            return;
        _stopError = error;
        rum_script_stop(_vm);
    }

    // Scripts do not wake it: one that begins during a wait has its deadline after that wait.
    private void Watch()
    {
        lock (_state)
        {
            while (!_isDisposed)
            {
                long leftMs = _deadlineMs - Environment.TickCount64;
                if (leftMs <= 0)
                    Stop($"ERR the script exceeded its time limit of {_timeMax.TotalSeconds} s. Split its work.");
                Monitor.Wait(_state, leftMs > 0 ? TimeSpan.FromMilliseconds(leftMs) : _timeMax);
            }
        }
    }
}
