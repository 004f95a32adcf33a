// The first statements of random_pairs in date_patterns.py.
:try RETURN apoc.date.convertFormat("04 41 32 0004 09", "ss m ww YYYY HH", "m.s") AS v
:try RETURN apoc.date.convertFormat("13/Saturday/27/86", "ww/EEEE/dd/DD", "ww EEE dd") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("02-Jan-AM-2-1977", "HH-MMM-a-h-yyyy"), "MMM h HH yyyy") AS v
:try RETURN apoc.date.format(apoc.date.parse("346-50", "ms", "DD-w"), "ms", "w") AS v
:try RETURN apoc.date.format(apoc.date.parse("59", "ms", "DD"), "ms", "DD.D") AS v
:try RETURN apoc.date.convertFormat("617-2007-56", "SSS-YYYY-mm", "SSS mm") AS v
:try RETURN apoc.date.format(apoc.date.parse("09 12", "ms", "ww HH"), "ms", "HH.ww") AS v
:try RETURN apoc.date.convertFormat("2035/01/2035/01/39/PM", "yyyy/hh/YYYY/DD/m/a", "m") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("219/365/02/18/Dec", "SSS/D/mm/HH/MMM"), "MMM") AS v
:try RETURN apoc.date.convertFormat("30", "mm", "mm.D") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("8 08", "H hh"), "H") AS v
:try RETURN apoc.date.fields("07/271/40/AM/28/Wed", "hh/DD/ww/a/dd/EEE") AS v
:try RETURN apoc.date.convertFormat("01/Thu/05/32/AM/1", "HH/EEE/ww/D/a/d", "d") AS v
:try RETURN apoc.date.convertFormat("Sun/50", "EEE/ss", "ss EEE") AS v
:try RETURN apoc.date.format(apoc.date.parse("9/44/Sun/298/58/752", "ms", "h/ww/EEE/DD/ss/SSS"), "ms", "DD") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("December 1980 118 365 30", "MMMM yyyy SSS DD dd"), "yyyy d DD SSS") AS v
:try RETURN apoc.date.format(apoc.date.parse("Wed", "ms", "EEE"), "ms", "EEE") AS v
:try RETURN apoc.date.fields("28-57-12-Tuesday", "dd-ss-HH-EEEE") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("Feb 53", "MMM D"), "D.DD.dd") AS v
:try RETURN apoc.date.convertFormat("11 25 6 15", "ww s m dd", "m") AS v
:try RETURN apoc.date.convertFormat("01/05/30/17/1984", "ww/hh/ss/m/yyyy", "m SSS w s") AS v
:try RETURN apoc.date.convertFormat("20-1600-1600-764-31", "HH-yyyy-YYYY-SSS-ss", "ss.SSS.HH") AS v
:try RETURN apoc.date.format(apoc.date.parse("February 1990 09 1990 8", "ms", "MMMM yyyy ww YYYY h"), "ms", "ww") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("December", "MMMM"), "MMMM.h.EEE") AS v
:try RETURN apoc.date.convertFormat("16/1972/4/30/57/48", "HH/yyyy/h/dd/s/mm", "dd HH hh ss mm") AS v
:try RETURN apoc.date.convertFormat("11/Nov/44", "s/MMM/w", "MMM") AS v
:try RETURN apoc.date.convertFormat("60 11 2010 2010 1", "DD ss yyyy YYYY d", "ss.dd.DD") AS v
:try RETURN apoc.date.fields("22/25", "dd/w") AS v
:try RETURN apoc.date.format(apoc.date.parse("2031", "ms", "yyyy"), "ms", "yyyy") AS v
:try RETURN apoc.date.convertFormat("1975 365 Wed 572 01 12", "yyyy D EEE SSS ww h", "D D EEE ww yyyy") AS v
:try RETURN apoc.date.convertFormat("57 097 09", "ss SSS ww", "ww SSS") AS v
:try RETURN apoc.date.format(apoc.date.parse("December/365", "ms", "MMMM/D"), "ms", "D.yyyy") AS v
:try RETURN apoc.date.format(apoc.date.parse("25", "ms", "dd"), "ms", "dd.MM.dd.DD") AS v
:try RETURN apoc.date.convertFormat("7/Fri/15", "h/EEE/dd", "EEE EEEE d HH ww") AS v
:try RETURN apoc.date.convertFormat("00-35", "HH-mm", "mm H") AS v
:try RETURN apoc.date.format(apoc.date.parse("Sep-0015-36", "ms", "MMM-yyyy-w"), "ms", "yyyy yyyy ww") AS v
:try RETURN apoc.date.convertFormat("365 657 0", "DD SSS H", "H DD") AS v
:try RETURN apoc.date.format(apoc.date.parse("30", "ms", "s"), "ms", "s") AS v
:try RETURN apoc.date.convertFormat("0", "H", "H") AS v
:try RETURN apoc.date.format(apoc.date.parse("23 08 0017 0017", "ms", "ww dd yyyy YYYY"), "ms", "dd yyyy dd") AS v
:try RETURN apoc.date.convertFormat("Oct", "MMM", "MMM") AS v
:try RETURN apoc.date.format(apoc.date.parse("AM/490/37", "ms", "a/SSS/mm"), "ms", "a.a.m") AS v
:try RETURN apoc.date.convertFormat("17 32", "d ss", "ss") AS v
:try RETURN apoc.date.convertFormat("7", "M", "M.ww") AS v
:try RETURN apoc.date.convertFormat("Jul", "MMM", "MMM") AS v
:try RETURN apoc.date.convertFormat("07 215 01 60 09", "HH SSS dd DD ww", "DD w") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("0", "H"), "H.DD") AS v
:try RETURN apoc.date.convertFormat("Mon 1974 05 AM 1974", "EEE YYYY HH a yyyy", "a") AS v
:try RETURN apoc.date.convertFormat("PM Friday 52 04 06 1600", "a EEEE ss hh mm yyyy", "hh") AS v
:try RETURN apoc.date.fields("3/3/1997/AM/March/57", "h/H/yyyy/a/MMMM/ss") AS v
:try RETURN apoc.date.convertFormat("AM/45/0/2021/1", "a/mm/s/yyyy/H", "H.ww.a") AS v
:try RETURN apoc.date.fields("Sunday/March/AM/14/2", "EEEE/MMMM/a/dd/h") AS v
:try RETURN apoc.date.convertFormat("01", "MM", "MM MMM") AS v
:try RETURN apoc.date.fields("2001 18 2001 01", "yyyy H YYYY dd") AS v
:try RETURN apoc.date.fields("256-05-12-1973", "SSS-mm-HH-YYYY") AS v
:try RETURN apoc.date.convertFormat("1998-Fri", "yyyy-EEE", "EEE ww") AS v
:try RETURN apoc.date.convertFormat("12-01-01-1800-1800-19", "hh-dd-DD-yyyy-YYYY-mm", "dd.YYYY") AS v
:try RETURN apoc.date.fields("11/01/Monday/24", "h/ww/EEEE/m") AS v
:try RETURN apoc.date.convertFormat("60/Thu/AM/9/0", "DD/EEE/a/w/H", "w") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("2003 58 PM 14 9 543", "yyyy ss a HH w SSS"), "w s YYYY a") AS v
:try RETURN apoc.date.convertFormat("10-March", "ww-MMMM", "MMMM") AS v
:try RETURN apoc.date.fields("Wed/8/35", "EEE/M/w") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("46-755-December", "mm-SSS-MMMM"), "MMMM.dd") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("370/03/December/Thu", "SSS/hh/MMMM/EEE"), "MMMM h MMM") AS v
:try RETURN apoc.date.format(apoc.date.parse("12/03/51/03/12/1700", "ms", "HH/dd/m/DD/hh/yyyy"), "ms", "hh dd DD yyyy mm") AS v
:try RETURN apoc.date.fields("1991 29 30 Friday Jul 19", "YYYY ww mm EEEE MMM dd") AS v
:try RETURN apoc.date.fields("245", "D") AS v
:try RETURN apoc.date.convertFormat("114-45-April-022-17", "DD-ss-MMMM-SSS-ww", "DD.ww.MM.s") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("02 9 183 2025", "dd H DD yyyy"), "H HH dd EEEE") AS v
:try RETURN apoc.date.convertFormat("919-08-Sat-03", "SSS-MM-EEE-HH", "MM") AS v
:try RETURN apoc.date.convertFormat("01/152/12/12/31", "ww/SSS/MM/H/d", "ww dd SSS HH") AS v
:try RETURN apoc.date.format(apoc.date.parse("PM 03 Wednesday 33 5 1971", "ms", "a mm EEEE s d yyyy"), "ms", "a") AS v
:try RETURN apoc.date.convertFormat("112/01", "SSS/dd", "dd.MM") AS v
:try RETURN apoc.date.fields("22-589-25-1980-PM-06", "ww-SSS-dd-yyyy-a-hh") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("Wed 1", "EEE M"), "M yyyy MM") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("1987-12-28-Feb", "yyyy-m-d-MMM"), "yyyy") AS v
:try RETURN apoc.date.format(apoc.date.parse("Sunday 40 PM", "ms", "EEEE w a"), "ms", "EEEE.EEEE") AS v
:try RETURN apoc.date.fields("00-02-AM-000", "ss-hh-a-SSS") AS v
:try RETURN apoc.date.fields("826/29", "SSS/ss") AS v
:try RETURN apoc.date.fields("12-01", "hh-ww") AS v
:try RETURN apoc.date.format(apoc.date.parse("01-1-1971-07-23-48", "ms", "ww-D-yyyy-ss-HH-m"), "ms", "ww.ss") AS v
:try RETURN apoc.date.fields("130", "SSS") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("60", "DD"), "DD.d.D") AS v
:try RETURN apoc.date.convertFormat("30-14-29", "mm-ww-d", "mm mm") AS v
:try RETURN apoc.date.format(apoc.date.parse("09", "ms", "MM"), "ms", "MM.yyyy") AS v
:try RETURN apoc.date.convertFormat("38/1991/1991/Monday", "m/YYYY/yyyy/EEEE", "YYYY") AS v
:try RETURN apoc.date.convertFormat("28/Wed", "ss/EEE", "EEE.YYYY") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("00/000/299/30/44/2", "ss/SSS/D/m/w/h"), "h s") AS v
:try RETURN apoc.date.format(apoc.date.parse("365-30-AM", "ms", "DD-d-a"), "ms", "d ww") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("682-80-21-22", "SSS-D-dd-ss"), "dd dd s a") AS v
:try RETURN apoc.date.convertFormat("July/191/29/9", "MMMM/DD/ww/d", "d.dd.ww") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("33/1700/25/41/PM/334", "m/yyyy/s/w/a/SSS"), "a") AS v
:try RETURN apoc.date.convertFormat("1987 Sunday 11 33 284", "yyyy EEEE d ss DD", "yyyy DD") AS v
:try RETURN apoc.date.fields("00-23", "HH-s") AS v
:try RETURN apoc.date.fields("2 59 40", "M DD m") AS v
:try RETURN apoc.date.fields("13/2033", "d/YYYY") AS v
:try RETURN apoc.date.fields("53/7/30", "ww/m/dd") AS v
:try RETURN apoc.date.fields("Sunday March", "EEEE MMMM") AS v
:try RETURN apoc.date.convertFormat("02 37 2025 2 06 Thursday", "MM DD yyyy h ww EEEE", "DD") AS v
:try RETURN apoc.date.fields("Tue-12", "EEE-hh") AS v
:try RETURN apoc.date.convertFormat("8 130 953 2024", "h DD SSS yyyy", "yyyy mm SSS") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("12/Saturday/PM/12", "hh/EEEE/a/H"), "a.a.hh.HH") AS v
:try RETURN apoc.date.fields("1 January 46", "d MMMM s") AS v
:try RETURN apoc.date.convertFormat("05", "MM", "MM") AS v
:try RETURN apoc.date.fields("1994/Saturday/365/08/12/38", "yyyy/EEEE/D/hh/MM/m") AS v
:try RETURN apoc.date.convertFormat("536/Sun/10/59", "SSS/EEE/dd/ss", "dd H ss") AS v
:try RETURN apoc.date.format(apoc.date.parse("15/12/365/01/PM/Tuesday", "ms", "m/h/D/ww/a/EEEE"), "ms", "ww.EEE.D") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("46/01/000/00/45", "ww/hh/SSS/ss/mm"), "ww") AS v
:try RETURN apoc.date.convertFormat("Thursday/20", "EEEE/H", "EEEE HH") AS v
:try RETURN apoc.date.convertFormat("39/52/1999/Friday/00/16", "s/mm/YYYY/EEEE/HH/w", "HH.HH.YYYY.w.ss") AS v
:try RETURN apoc.date.convertFormat("277 04 16 48", "DD hh HH ss", "HH H") AS v
:try RETURN apoc.date.convertFormat("12 Saturday 2025", "H EEEE YYYY", "H.SSS") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("08/12/1998/01/639", "hh/MM/YYYY/ww/SSS"), "hh h yyyy ww") AS v
:try RETURN apoc.date.fields("Wed-885-01-1978-01-Mar", "EEE-SSS-HH-yyyy-dd-MMM") AS v
:try RETURN apoc.date.format(apoc.date.parse("46-20", "ms", "s-mm"), "ms", "s") AS v
:try RETURN apoc.date.convertFormat("989/Mon/12/01", "SSS/EEE/hh/dd", "EEE.M.d") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("11 47 29", "MM ww mm"), "mm ww") AS v
:try RETURN apoc.date.convertFormat("153 10 02 2026 AM", "D HH dd YYYY a", "YYYY.d.HH.YYYY") AS v
:try RETURN apoc.date.fields("1", "w") AS v
:try RETURN apoc.date.convertFormat("02-14", "HH-d", "HH.dd") AS v
:try RETURN apoc.date.convertFormat("07 45", "dd mm", "mm.ww.mm") AS v
:try RETURN apoc.date.fields("03/14/02/2021", "MM/dd/hh/yyyy") AS v
:try RETURN apoc.date.convertFormat("45 08", "mm ss", "mm ss") AS v
:try RETURN apoc.date.convertFormat("15 October 288 648 2007 07", "HH MMMM D SSS yyyy ss", "yyyy MM SSS HH") AS v
:try RETURN apoc.date.convertFormat("Oct", "MMM", "MMM") AS v
:try RETURN apoc.date.convertFormat("50/Thursday", "w/EEEE", "EEEE.DD") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("Thursday-28-11-11", "EEEE-d-HH-h"), "HH") AS v
:try RETURN apoc.date.fields("6", "d") AS v
:try RETURN apoc.date.format(apoc.date.parse("17/12/871/56", "ms", "ww/hh/SSS/s"), "ms", "SSS") AS v
:try RETURN apoc.date.fields("45 311 Nov", "mm DD MMM") AS v
:try RETURN apoc.date.convertFormat("07-41-10-AM-68-03", "hh-m-ww-a-D-MM", "ww.ww.EEEE.mm") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("12 March 56 Tue", "H MMMM ss EEE"), "EEE.YYYY.s.mm") AS v
:try RETURN apoc.date.fields("12-30-116-1997", "h-mm-SSS-yyyy") AS v
:try RETURN apoc.date.convertFormat("648 09", "SSS dd", "SSS DD dd") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("20-1", "dd-H"), "H MMMM") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("51-1988-23-Sunday", "mm-yyyy-HH-EEEE"), "HH.ss") AS v
:try RETURN apoc.date.convertFormat("10-Sat-March", "ww-EEE-MMMM", "MMMM.mm.MM") AS v
:try RETURN apoc.date.fields("28-18", "ss-H") AS v
:try RETURN apoc.date.convertFormat("1", "D", "D") AS v
:try RETURN apoc.date.fields("AM 09 2002 23 12", "a ww yyyy mm hh") AS v
:try RETURN apoc.date.convertFormat("59 9 569 38", "DD w SSS s", "s") AS v
:try RETURN apoc.date.format(apoc.date.parse("45 AM", "ms", "w a"), "ms", "w dd EEEE") AS v
:try RETURN apoc.date.fields("31 2033 53", "d YYYY ww") AS v
:try RETURN apoc.date.fields("AM/53/203/00/27/174", "a/ss/SSS/HH/mm/DD") AS v
:try RETURN apoc.date.convertFormat("Tuesday-00-12-24", "EEEE-HH-hh-dd", "HH.YYYY") AS v
:try RETURN apoc.date.fields("10-13", "hh-d") AS v
:try RETURN apoc.date.convertFormat("1983/54/12/13", "yyyy/ss/HH/w", "ss") AS v
:try RETURN apoc.date.convertFormat("Wednesday 51 08", "EEEE ss MM", "MM") AS v
:try RETURN apoc.date.convertFormat("12/101", "H/DD", "H mm") AS v
:try RETURN apoc.date.convertFormat("March-11-AM", "MMMM-h-a", "h ww h") AS v
:try RETURN apoc.date.convertFormat("176/58/37/14/1980/02", "SSS/DD/m/s/YYYY/MM", "MM.SSS.DD") AS v
:try RETURN apoc.date.fields("17 3", "dd w") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("37/588/1975/1975/13/September", "ww/SSS/yyyy/YYYY/d/MMMM"), "ww SSS yyyy") AS v
:try RETURN apoc.date.convertFormat("11-150-29-11-46-41", "dd-SSS-mm-M-ww-ss", "ss") AS v
:try RETURN apoc.date.fields("35 10 Sun 60 48 806", "ss w EEE D mm SSS") AS v
:try RETURN apoc.date.fields("3/Sat", "M/EEE") AS v
:try RETURN apoc.date.convertFormat("1-03-Wednesday", "d-MM-EEEE", "EEEE SSS") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("0019 27 Jul 1 6 AM", "YYYY ww MMM d s a"), "s YYYY") AS v
:try RETURN apoc.date.convertFormat("31-58", "dd-ss", "ss w") AS v
:try RETURN apoc.date.convertFormat("1/59/17/AM", "h/ss/ww/a", "ss.ww") AS v
:try RETURN apoc.date.format(apoc.date.parse("5-17-04-498", "ms", "h-HH-MM-SSS"), "ms", "MM H") AS v
:try RETURN apoc.date.format(apoc.date.parse("26", "ms", "dd"), "ms", "dd w") AS v
:try RETURN apoc.date.fields("44", "ww") AS v
:try RETURN apoc.date.fields("09/21/106/9", "MM/HH/SSS/h") AS v
:try RETURN apoc.date.format(apoc.date.parse("0-14-73-12-Sunday", "ms", "s-d-DD-w-EEEE"), "ms", "EEEE") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("50 12 01 Wed", "m HH dd EEE"), "EEE.EEEE") AS v
:try RETURN apoc.date.convertFormat("531/280/22/10", "SSS/D/H/hh", "SSS.H") AS v
:try RETURN apoc.date.fields("25/163/05", "w/DD/ss") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("AM", "a"), "a") AS v
:try RETURN apoc.date.format(apoc.date.parse("03", "ms", "MM"), "ms", "MM.MM") AS v
:try RETURN apoc.date.convertFormat("1994/365/27/09/Tuesday/March", "YYYY/SSS/m/hh/EEEE/MMMM", "m.HH") AS v
:try RETURN apoc.date.convertFormat("PM 23 59 1998 01", "a mm DD yyyy hh", "mm hh") AS v
:try RETURN apoc.date.convertFormat("45/000/2021/46/Sun", "m/SSS/YYYY/w/EEE", "SSS w M EEE") AS v
:try RETURN apoc.date.format(apoc.date.parse("22-Friday-59-8-51-2031", "ms", "mm-EEEE-D-h-s-yyyy"), "ms", "s.a.yyyy.mm") AS v
:try RETURN apoc.date.convertFormat("28/301/44/24/16/1982", "dd/DD/ww/ss/m/YYYY", "m.YYYY") AS v
:try RETURN apoc.date.fields("25/0/299", "dd/s/DD") AS v
:try RETURN apoc.date.convertFormat("10 24 47", "HH d ss", "HH HH") AS v
:try RETURN apoc.date.fields("2035 26", "YYYY mm") AS v
:try RETURN apoc.date.convertFormat("47-27-4-16-1500-274", "mm-d-h-ss-YYYY-SSS", "SSS YYYY") AS v
:try RETURN apoc.date.format(apoc.date.parse("20/19/20/1600", "ms", "m/H/ww/yyyy"), "ms", "m") AS v
:try RETURN apoc.date.convertFormat("979/2003/2003/28/09", "SSS/YYYY/yyyy/dd/ww", "YYYY.ww.ss.d") AS v
:try RETURN apoc.date.format(apoc.date.parse("4 10 45 21", "ms", "w hh ss dd"), "ms", "w dd") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("03 1987 12 28 59 AM", "mm yyyy h dd DD a"), "yyyy.dd") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("Tuesday", "EEEE"), "EEEE") AS v
:try RETURN apoc.date.convertFormat("26/Mon/12", "s/EEE/M", "EEE mm") AS v
:try RETURN apoc.date.fields("986/Wednesday/2001/PM/12/57", "SSS/EEEE/yyyy/a/HH/mm") AS v
:try RETURN apoc.date.convertFormat("26-1400-3", "dd-YYYY-m", "YYYY YYYY") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("10 2011 PM 800 2", "ww yyyy a SSS M"), "SSS SSS") AS v
:try RETURN apoc.date.convertFormat("01", "dd", "dd s") AS v
:try RETURN apoc.date.convertFormat("03/31/3/10/20", "hh/mm/H/MM/ss", "MM") AS v
:try RETURN apoc.date.convertFormat("12-AM-20-49", "hh-a-ss-mm", "a.YYYY.m") AS v
:try RETURN apoc.date.convertFormat("AM-02-2-9", "a-MM-h-w", "h.M") AS v
:try RETURN apoc.date.convertFormat("5-1972-17-188-Thursday", "h-yyyy-H-SSS-EEEE", "EEEE") AS v
:try RETURN apoc.date.convertFormat("Apr/823/2006/8", "MMM/SSS/YYYY/h", "YYYY YYYY ww") AS v
:try RETURN apoc.date.convertFormat("29 24 443", "dd m SSS", "m.dd") AS v
:try RETURN apoc.date.convertFormat("1 759", "w SSS", "SSS") AS v
:try RETURN apoc.temporal.format(apoc.temporal.toZonedTemporal("AM/1400/17/Mon/21", "a/YYYY/ww/EEE/dd"), "ww") AS v
:try RETURN apoc.date.convertFormat("945/1994/10/03", "SSS/YYYY/ww/MM", "YYYY ww") AS v
:try RETURN apoc.date.format(apoc.date.parse("00", "ms", "HH"), "ms", "HH.hh") AS v
:try RETURN apoc.date.format(apoc.date.parse("1/08/1985", "ms", "h/mm/yyyy"), "ms", "mm") AS v
