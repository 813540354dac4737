{ Free Pascal maps memory and forks by system calls of its own, even in a program that has the C library. }
program rows;
{$mode objfpc}{$H+}
{$ifdef DYNAMIC}{$linklib c}{$endif}
uses {$ifdef DYNAMIC} cthreads, {$endif} baseunix;

const Count = 50000;
var
  lines: array of string;
  i, status: longint;
  child: tpid;

function Expected(row, version: longint): string;
begin
  Result := StringOfChar(Chr(1 + (row + version) mod 255), 1000 + row mod 500);
end;

procedure Verify(version: longint);
var row: longint;
begin
  for row := 0 to Count - 1 do
    if lines[row] <> Expected(row, version) then Halt(1);
end;

begin
  SetLength(lines, Count);
  for i := 0 to Count - 1 do lines[i] := Expected(i, 0);
  child := fpFork;
  if child = 0 then
  begin
    Verify(0);
    Halt(0);
  end;
  for i := 0 to Count - 1 do lines[i] := Expected(i, 1);
  if (fpWaitPid(child, status, 0) <> child) or (status <> 0) then Halt(2);
  Verify(1);
  WriteLn('ok rows');
end.
