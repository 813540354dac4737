using System.Diagnostics;
using System.Text.Json;

namespace Rum.Bench;

/// <summary>A program that measures a lap whenever it is told to, and is stopped between laps.</summary>
internal sealed class LapRunner : IDisposable
{
    private readonly BenchContext _context;
    private readonly BenchProgram _program;
    private readonly Process _process;
    private readonly OrphanReaper _reaper;
    private readonly Task<string> _errors;

    public LapRunner(BenchContext context, BenchProgram program)
    {
        (_context, _program) = (context, program);
        _process = context.Begin(program with { Command = [.. program.Command, "--laps"] });
        _reaper = OrphanReaper.Of(_process);
        _errors = _process.StandardError.ReadToEndAsync();
    }

    /// <summary>Runs a lap.</summary>
    public Sample Next()
    {
        Begin();
        return BenchContext.ToSample(End());
    }

    /// <summary>Starts a lap without waiting for it.</summary>
    public void Begin()
    {
        Hold(false);
        try
        {
            _process.StandardInput.WriteLine();
            _process.StandardInput.Flush();
        }
        catch (IOException)
        {
            // It has exited, which End reports.
        }
    }

    /// <summary>Waits for the lap, and returns what the program printed.</summary>
    public JsonElement End()
    {
        string? printed = _process.StandardOutput.ReadLine();
        Hold(true);
        return printed is null
            ? throw new BenchException($"{_program.Name} ended: {_errors.Result.Trim()}")
            : BenchContext.ParseLine(printed);
    }

    public void Dispose()
    {
        // To its end: a silo that goes on serving others needs to be told.
        Hold(false);
        _process.StandardInput.Close();
        _process.WaitForExit();
        _context.Ended(_process);
        _reaper.Dispose();
        _process.Dispose();
    }

    // A pager without interrupts polls, too: what it takes would be taken from who has its turn.
    private void Hold(bool still)
    {
        _program.Polling?.Hold(still);
        _process.Hold(still);
    }
}
