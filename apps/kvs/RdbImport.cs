using Rum.Cli;
using Rum.KeyValue.Dumps;
using Rum.KeyValue.Network;

namespace Rum.Kvs;

/// <summary>Checks an RDB file from end to end, and then restores its keys on a server.</summary>
internal sealed class RdbImport(string path, RespClient server)
{
    private const int BatchCommandsMax = 500,
        BatchBytesMax = 1 << 20;

    private int _unanswered;

    public void Run(bool replaces)
    {
        var checking = new TransferProgress("checked");
        HashSet<long> databases = [];
        foreach (RdbEntry entry in Read())
        {
            databases.Add(entry.Database);
            checking.Add(0);
        }
        foreach (long database in databases)
            Require(database, isEmpty: !replaces);
        var progress = new TransferProgress("imported");
        try
        {
            Restore(progress, checking.Keys);
        }
        catch (Exception e) when (e is InvalidOperationException or IOException)
        {
            throw new CommandFailedException(
                ExitCode.Failed,
                $"the import stopped after about {progress.Keys} keys: {e.Message} Repeat it with --replace"
            );
        }
        Console.WriteLine($"Imported {progress.Keys} keys from {path}.");
    }

    private IEnumerable<RdbEntry> Read()
    {
        using FileStream file = File.OpenRead(path);
        if (!file.CanSeek)
            throw new CommandFailedException(ExitCode.Usage, $"{path} is read twice, so it must be a regular file");
        var reader = new RdbReader(file);
        using IEnumerator<RdbEntry> entries = RdbFile.Read(reader).GetEnumerator();
        while (MoveNext())
            yield return entries.Current;

        bool MoveNext()
        {
            try
            {
                return entries.MoveNext();
            }
            catch (InvalidDataException e)
            {
                throw new CommandFailedException(
                    ExitCode.Failed,
                    $"{path}, at offset {reader.Offset}: {e.Message}. Nothing was imported"
                );
            }
        }
    }

    private void Require(long database, bool isEmpty)
    {
        server.Queue(2).Add("SELECT"u8).Add(database);
        server.Read();
        server.Queue(1).Add("RANDOMKEY"u8);
        if (server.Read().Count > 0 && isEmpty)
            throw new CommandFailedException(
                ExitCode.Failed,
                $"the server's database {database} has keys; add --replace to import beside and over them"
            );
    }

    private void Restore(TransferProgress progress, long total)
    {
        long database = -1;
        foreach (RdbEntry entry in Read())
        {
            if (entry.Database != database)
            {
                server.Queue(2).Add("SELECT"u8).Add(database = entry.Database);
                _unanswered++;
            }
            server
                .Queue(6)
                .Add("RESTORE"u8)
                .Add(entry.Key)
                .Add(entry.ExpiresMs)
                .Add(DumpPayload.Of(entry.Value))
                .Add("ABSTTL"u8)
                .Add("REPLACE"u8);
            progress.Add(total);
            if (++_unanswered >= BatchCommandsMax || server.QueuedBytes >= BatchBytesMax)
                ReadReplies();
        }
        // It returns when the keys are in the silos.
        server.Queue(3).Add("WAIT"u8).Add(0).Add(0);
        _unanswered++;
        ReadReplies();
    }

    private void ReadReplies()
    {
        for (; _unanswered > 0; _unanswered--)
            server.Read();
    }
}
