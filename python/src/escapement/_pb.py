# Code generated from workers.proto by go generate. DO NOT EDIT.

import base64

from google.protobuf import descriptor_pool, message_factory

_pool = descriptor_pool.DescriptorPool()


def _message(name):
    return message_factory.GetMessageClass(_pool.FindMessageTypeByName(name))


_pool.AddSerializedFile(base64.b64decode(
    "Chtlc2NhcGVtZW50L3YxL3dvcmtlcnMucHJvdG8SDWVzY2FwZW1lbnQudjEiSAoSQXBwZW5kSXRlbXNS"
    "ZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SGAoHY29tbWFuZBgCIAEoDFIHY29tbWFuZCIr"
    "ChNBcHBlbmRJdGVtc1Jlc3BvbnNlEhQKBWNvZGVzGAEgAygNUgVjb2RlcyJRChFSZWFkU3RyZWFtUmVx"
    "dWVzdBIQCgNydW4YASABKAxSA3J1bhISCgRuYW1lGAIgASgJUgRuYW1lEhYKBm9mZnNldBgDIAEoA1IG"
    "b2Zmc2V0IlsKElJlYWRTdHJlYW1SZXNwb25zZRIvCgVpdGVtcxgBIAMoCzIZLmVzY2FwZW1lbnQudjEu"
    "U3RyZWFtSXRlbVIFaXRlbXMSFAoFZW5kZWQYAiABKAhSBWVuZGVkIoIBCgpTdHJlYW1JdGVtEhAKA3J1"
    "bhgBIAEoDFIDcnVuEhIKBHN0ZXAYAiABKAlSBHN0ZXASGAoHYXR0ZW1wdBgDIAEoDVIHYXR0ZW1wdBIU"
    "CgV2YWx1ZRgEIAEoDFIFdmFsdWUSHgoKY2hlY2twb2ludBgFIAEoDVIKY2hlY2twb2ludCJICghTaXRl"
    "Q2FsbBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhIKBG5vZGUYAiABKAlSBG5vZGUSDgoCaWQYAyAB"
    "KAlSAmlkImwKD0V4Y2hhbmdlUmVxdWVzdBIrCgRjYWxsGAEgASgLMhcuZXNjYXBlbWVudC52MS5TaXRl"
    "Q2FsbFIEY2FsbBIYCgdjb250cm9sGAIgASgMUgdjb250cm9sEhIKBGRhdGEYAyABKAxSBGRhdGEiKAoQ"
    "RXhjaGFuZ2VSZXNwb25zZRIUCgVyZXBseRgBIAEoDFIFcmVwbHkitgEKEENsYWltUnVuc1JlcXVlc3QS"
    "GAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIYCgdjbHVzdGVyGAIgASgJUgdjbHVzdGVyEiwKBmxlYXNl"
    "cxgDIAMoCzIULmVzY2FwZW1lbnQudjEuTGVhc2VSBmxlYXNlcxISCgRsaXN0GAQgASgIUgRsaXN0EhQK"
    "BWFmdGVyGAUgASgMUgVhZnRlchIWCgZjb3BpZXMYBiADKAxSBmNvcGllcyJrChFDbGFpbVJ1bnNSZXNw"
    "b25zZRIqCgVlbmRlZBgBIAMoCzIULmVzY2FwZW1lbnQudjEuTGVhc2VSBWVuZGVkEioKBGhlbGQYAiAD"
    "KAsyFi5lc2NhcGVtZW50LnYxLkhlbGRSdW5SBGhlbGQiTwoHSGVsZFJ1bhIQCgNydW4YASABKAxSA3J1"
    "bhIYCgdjcmVhdGVkGAIgASgDUgdjcmVhdGVkEhgKB3JldHJpZXMYAyABKA1SB3JldHJpZXMiqgIKD1N5"
    "bmNTaXRlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhgKB2NsdXN0ZXIYAiABKAlSB2Ns"
    "dXN0ZXISFgoGc3RhdHVzGAMgASgMUgZzdGF0dXMSIQoMY2xvY2tfb2Zmc2V0GAQgASgDUgtjbG9ja09m"
    "ZnNldBIhCgxmaWxlX3ZlcnNpb24YBSABKAlSC2ZpbGVWZXJzaW9uEicKD3Rha2VzX2RlbGV0aW9ucxgG"
    "IAEoCFIOdGFrZXNEZWxldGlvbnMSGAoHZGVsZXRlZBgHIAMoBFIHZGVsZXRlZBIfCgtwdXJnZV9pbmRl"
    "eBgIIAEoBFIKcHVyZ2VJbmRleBIhCgxwdXJnZWRfaW5kZXgYCSABKARSC3B1cmdlZEluZGV4IoIBCgxT"
    "aXRlRGVsZXRpb24SFgoGbnVtYmVyGAEgASgEUgZudW1iZXISKgoEcnVucxgCIAMoCzIWLmVzY2FwZW1l"
    "bnQudjEuSGVsZFJ1blIEcnVucxIWCgZ0ZW5hbnQYAyABKAlSBnRlbmFudBIWCgZiZWZvcmUYBCABKANS"
    "BmJlZm9yZSKGAgoQU3luY1NpdGVSZXNwb25zZRIWCgZyZXNlbmQYASABKAhSBnJlc2VuZBIbCglmaWxl"
    "X25hbWUYAiABKAlSCGZpbGVOYW1lEiEKDGZpbGVfdmVyc2lvbhgDIAEoCVILZmlsZVZlcnNpb24SGwoJ"
    "ZmlsZV9kYXRhGAQgASgMUghmaWxlRGF0YRIdCgpmaWxlX2Vycm9yGAUgASgJUglmaWxlRXJyb3ISIwoN"
    "cG9sbF9pbnRlcnZhbBgGIAEoA1IMcG9sbEludGVydmFsEjkKCWRlbGV0aW9ucxgHIAMoCzIbLmVzY2Fw"
    "ZW1lbnQudjEuU2l0ZURlbGV0aW9uUglkZWxldGlvbnMiqwEKD09wZW5TaXRlUmVxdWVzdBIyCgZ3b3Jr"
    "ZXIYASABKAsyGi5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0UgZ3b3JrZXISGAoHY2x1c3RlchgCIAEo"
    "CVIHY2x1c3RlchIUCgVlcG9jaBgDIAEoBFIFZXBvY2gSGgoIYXR0YWNoZWQYBCABKAhSCGF0dGFjaGVk"
    "EhgKB3JlZnVzZWQYBSABKAhSB3JlZnVzZWQiYAoQT3BlblNpdGVSZXNwb25zZRIYCgdzZXNzaW9uGAEg"
    "ASgEUgdzZXNzaW9uEhgKB2NsdXN0ZXIYAiABKAlSB2NsdXN0ZXISGAoHcmVmdXNhbBgDIAEoCVIHcmVm"
    "dXNhbCL8BQoLT3BlblJlcXVlc3QSEgoEbmFtZRgBIAEoCVIEbmFtZRIUCgV0YXNrcxgCIAMoCVIFdGFz"
    "a3MSFAoFc2xvdHMYAyABKA1SBXNsb3RzEhgKB3Byb2Nlc3MYBCABKAZSB3Byb2Nlc3MSEgoEbGFzdBgF"
    "IAEoBFIEbGFzdBIaCghwYXRpZW5jZRgGIAEoA1IIcGF0aWVuY2USEAoDYXBwGAcgASgJUgNhcHASHgoK"
    "Z2VuZXJhdGlvbhgIIAEoBFIKZ2VuZXJhdGlvbhIWCgZxdWV1ZXMYCSADKAlSBnF1ZXVlcxIUCgVsZXZl"
    "bBgKIAEoDVIFbGV2ZWwSPgoGbGFiZWxzGAsgAygLMiYuZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdC5M"
    "YWJlbHNFbnRyeVIGbGFiZWxzEkcKCXJlc291cmNlcxgMIAMoCzIpLmVzY2FwZW1lbnQudjEuT3BlblJl"
    "cXVlc3QuUmVzb3VyY2VzRW50cnlSCXJlc291cmNlcxIUCgVwYWNrcxgNIAEoCFIFcGFja3MSRAoIZGVm"
    "YXVsdHMYHiADKAsyKC5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0LkRlZmF1bHRzRW50cnlSCGRlZmF1"
    "bHRzEicKD2RlZmF1bHRfcmVjb3JkcxgfIAEoDFIOZGVmYXVsdFJlY29yZHMSPwoNcHJldmlvdXNfZXhp"
    "dBgoIAEoCzIaLmVzY2FwZW1lbnQudjEuUHJvY2Vzc0V4aXRSDHByZXZpb3VzRXhpdBo5CgtMYWJlbHNF"
    "bnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBGjwKDlJlc291cmNl"
    "c0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgNUgV2YWx1ZToCOAEaOwoNRGVmYXVs"
    "dHNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBIvEBCgtQcm9j"
    "ZXNzRXhpdBIYCgdjbHVzdGVyGAEgASgJUgdjbHVzdGVyEhgKB3Nlc3Npb24YAiABKARSB3Nlc3Npb24S"
    "FAoFY2F1c2UYAyABKA1SBWNhdXNlEhQKBWxpdmVkGAQgASgDUgVsaXZlZBIYCgdzdW1tYXJ5GAUgASgJ"
    "UgdzdW1tYXJ5EhYKBnJlcG9ydBgGIAEoCVIGcmVwb3J0EhIKBHRhc2sYByABKAlSBHRhc2sSFAoFcXVl"
    "dWUYCCABKAlSBXF1ZXVlEhAKA3J1bhgJIAEoDFIDcnVuEhQKBWZlbmNlGAogASgEUgVmZW5jZSKMAQoM"
    "T3BlblJlc3BvbnNlEhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SHwoLbWF4X3BheWxvYWQYAiABKA1S"
    "Cm1heFBheWxvYWQSGAoHY2x1c3RlchgDIAEoCVIHY2x1c3RlchInCg9kZWZhdWx0c19zdG9yZWQYHiAB"
    "KAhSDmRlZmF1bHRzU3RvcmVkIuEBChJTZXREZWZhdWx0c1JlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIH"
    "c2Vzc2lvbhJLCghkZWZhdWx0cxgCIAMoCzIvLmVzY2FwZW1lbnQudjEuU2V0RGVmYXVsdHNSZXF1ZXN0"
    "LkRlZmF1bHRzRW50cnlSCGRlZmF1bHRzEicKD2RlZmF1bHRfcmVjb3JkcxgDIAEoDFIOZGVmYXVsdFJl"
    "Y29yZHMaOwoNRGVmYXVsdHNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFs"
    "dWU6AjgBIhUKE1NldERlZmF1bHRzUmVzcG9uc2UigQMKDkRlY2xhcmVSZXF1ZXN0EhgKB3Nlc3Npb24Y"
    "ASABKARSB3Nlc3Npb24SMQoFZmlsZXMYAiADKAsyGy5lc2NhcGVtZW50LnYxLlNjaGVkdWxlRmlsZVIF"
    "ZmlsZXMSOwoJc2NoZWR1bGVzGAMgAygLMh0uZXNjYXBlbWVudC52MS5TY2hlZHVsZVJlY29yZFIJc2No"
    "ZWR1bGVzEkEKBnF1ZXVlcxgEIAMoCzIpLmVzY2FwZW1lbnQudjEuRGVjbGFyZVJlcXVlc3QuUXVldWVz"
    "RW50cnlSBnF1ZXVlcxIUCgVwcnVuZRgFIAEoCFIFcHJ1bmUSEgoEem9uZRgGIAEoCVIEem9uZRIYCgdj"
    "bHVzdGVyGAcgASgJUgdjbHVzdGVyEiMKDWFwcGx5X2NoYW5nZXMYCCABKAhSDGFwcGx5Q2hhbmdlcxo5"
    "CgtRdWV1ZXNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBIjYK"
    "DFNjaGVkdWxlRmlsZRISCgRuYW1lGAEgASgJUgRuYW1lEhIKBGRhdGEYAiABKAxSBGRhdGEiQwoOU2No"
    "ZWR1bGVSZWNvcmQSGAoHY29tbWFuZBgBIAEoDFIHY29tbWFuZBIXCgdieV9uYW1lGAIgASgNUgZieU5h"
    "bWUiRwoPRGVjbGFyZVJlc3BvbnNlEhoKCHdhcm5pbmdzGAEgAygJUgh3YXJuaW5ncxIYCgdwZW5kaW5n"
    "GAIgASgJUgdwZW5kaW5nItMBCgpGcm9tV29ya2VyEi8KBmF0dGFjaBgBIAEoCzIVLmVzY2FwZW1lbnQu"
    "djEuQXR0YWNoSABSBmF0dGFjaBIvCgZjcmVkaXQYAiABKAsyFS5lc2NhcGVtZW50LnYxLkNyZWRpdEgA"
    "UgZjcmVkaXQSKQoEcGluZxgDIAEoCzITLmVzY2FwZW1lbnQudjEuUGluZ0gAUgRwaW5nEi8KBnJldGly"
    "ZRgEIAEoCzIVLmVzY2FwZW1lbnQudjEuUmV0aXJlSABSBnJldGlyZUIHCgVmcmFtZSKwAwoKRnJvbUxl"
    "YWRlchI1CghhdHRhY2hlZBgBIAEoCzIXLmVzY2FwZW1lbnQudjEuQXR0YWNoZWRIAFIIYXR0YWNoZWQS"
    "MgoHcmVmdXNlZBgCIAEoCzIWLmVzY2FwZW1lbnQudjEuUmVmdXNlZEgAUgdyZWZ1c2VkEi8KBmFzc2ln"
    "bhgDIAEoCzIVLmVzY2FwZW1lbnQudjEuQXNzaWduSABSBmFzc2lnbhIvCgZjYW5jZWwYBCABKAsyFS5l"
    "c2NhcGVtZW50LnYxLkNhbmNlbEgAUgZjYW5jZWwSKQoEcG9uZxgFIAEoCzITLmVzY2FwZW1lbnQudjEu"
    "UG9uZ0gAUgRwb25nEjIKB3JldGlyZWQYBiABKAsyFi5lc2NhcGVtZW50LnYxLlJldGlyZWRIAFIHcmV0"
    "aXJlZBI1CghmcmFnbWVudBgUIAEoCzIXLmVzY2FwZW1lbnQudjEuRnJhZ21lbnRIAFIIZnJhZ21lbnQS"
    "NgoJc2l0ZV9jYWxsGDIgASgLMhcuZXNjYXBlbWVudC52MS5TaXRlQ2FsbEgAUghzaXRlQ2FsbEIHCgVm"
    "cmFtZSIyCghGcmFnbWVudBISCgRkYXRhGAEgASgMUgRkYXRhEhIKBGxhc3QYAiABKAhSBGxhc3QigwMK"
    "BkF0dGFjaBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhIKBHRlcm0YAiABKARSBHRlcm0SLQoGY3Jl"
    "ZGl0GAMgASgLMhUuZXNjYXBlbWVudC52MS5DcmVkaXRSBmNyZWRpdBIoCgRoZWxkGAQgAygLMhQuZXNj"
    "YXBlbWVudC52MS5MZWFzZVIEaGVsZBIYCgdyZWNvcmRzGAUgASgIUgdyZWNvcmRzEhgKB2NsdXN0ZXIY"
    "BiABKAlSB2NsdXN0ZXISHAoJZnJhZ21lbnRzGBQgASgIUglmcmFnbWVudHMSLQoSaGVhcnRiZWF0X3Rp"
    "bWVvdXRzGCggASgIUhFoZWFydGJlYXRUaW1lb3V0cxI+Chthc3NpZ25lZF9oZWFydGJlYXRfdGltZW91"
    "dHMYKSABKAhSGWFzc2lnbmVkSGVhcnRiZWF0VGltZW91dHMSEgoEc2l0ZRgyIAEoCFIEc2l0ZRIdCgpz"
    "aXRlX2NhbGxzGDMgASgIUglzaXRlQ2FsbHMiTAoGQ3JlZGl0EhAKA2FueRgBIAEoDVIDYW55EhoKCGNy"
    "aXRpY2FsGAIgASgNUghjcml0aWNhbBIUCgVzbG90cxgDIAEoDVIFc2xvdHMikwIKBFBpbmcSEgoEc2Vu"
    "dBgBIAEoA1IEc2VudBISCgR3YWxsGAIgASgDUgR3YWxsEicKBHNhaWQYAyADKAsyEy5lc2NhcGVtZW50"
    "LnYxLlNhaWRSBHNhaWQSFAoFcGF1c2UYBCABKANSBXBhdXNlEhYKBmhlYWx0aBgFIAEoDVIGaGVhbHRo"
    "EiEKDGhlYWx0aF9jYXVzZRgGIAEoCVILaGVhbHRoQ2F1c2USHwoLbWVtb3J5X3VzZWQYByABKARSCm1l"
    "bW9yeVVzZWQSKQoQbWVtb3J5X2F2YWlsYWJsZRgIIAEoBFIPbWVtb3J5QXZhaWxhYmxlEh0KCnJvdW5k"
    "X3RyaXAYCSABKANSCXJvdW5kVHJpcCJMCgRTYWlkEhQKBWZlbmNlGAEgASgEUgVmZW5jZRIaCghwcm9n"
    "cmVzcxgCIAEoAVIIcHJvZ3Jlc3MSEgoEbm90ZRgDIAEoCVIEbm90ZSIICgZSZXRpcmUiSgoIQXR0YWNo"
    "ZWQSEgoEdGVybRgBIAEoBFIEdGVybRIqCgVlbmRlZBgCIAMoCzIULmVzY2FwZW1lbnQudjEuRW5kZWRS"
    "BWVuZGVkIncKB1JlZnVzZWQSLAoDd2h5GAEgASgOMhouZXNjYXBlbWVudC52MS5SZWZ1c2VkLldoeVID"
    "d2h5Ij4KA1doeRILCgdVTktOT1dOEAASDwoLTk9UX0xFQURJTkcQARIOCgpOT19TRVNTSU9OEAISCQoF"
    "RU5ERUQQAyJhCgZBc3NpZ24SDgoCYXQYASABKANSAmF0Ei0KBHJ1bnMYAiADKAsyGS5lc2NhcGVtZW50"
    "LnYxLkFzc2lnbm1lbnRSBHJ1bnMSGAoHcmVjb3JkcxgDIAEoDFIHcmVjb3JkcyKeBwoKQXNzaWdubWVu"
    "dBIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USEAoDZHVlGAMgASgDUgNkdWUS"
    "EgoEdGFzaxgEIAEoCVIEdGFzaxIUCgVpbnB1dBgFIAEoDFIFaW5wdXQSGAoHYXR0ZW1wdBgGIAEoDVIH"
    "YXR0ZW1wdBIYCgd0aW1lb3V0GAcgASgDUgd0aW1lb3V0EhoKCHNjaGVkdWxlGAggASgJUghzY2hlZHVs"
    "ZRIhCgxzY2hlZHVsZWRfYXQYCSABKANSC3NjaGVkdWxlZEF0EiAKC3RyYWNlcGFyZW50GAogASgJUgt0"
    "cmFjZXBhcmVudBIeCgpjaGVja3BvaW50GAsgASgMUgpjaGVja3BvaW50EjcKBG1ldGEYDCADKAsyIy5l"
    "c2NhcGVtZW50LnYxLkFzc2lnbm1lbnQuTWV0YUVudHJ5UgRtZXRhEjcKBHVzZXMYDSADKAsyIy5lc2Nh"
    "cGVtZW50LnYxLkFzc2lnbm1lbnQuVXNlc0VudHJ5UgR1c2VzEicKD2lkZW1wb3RlbmN5X2tleRgOIAEo"
    "DFIOaWRlbXBvdGVuY3lLZXkSHAoJZXhjbHVzaXZlGA8gASgIUglleGNsdXNpdmUSIAoMYXRfbW9zdF9v"
    "bmNlGBAgASgIUgphdE1vc3RPbmNlEh0KCmlucHV0X2Zyb20YESABKAxSCWlucHV0RnJvbRIrChFoZWFy"
    "dGJlYXRfdGltZW91dBgSIAEoA1IQaGVhcnRiZWF0VGltZW91dBIlCg5pbnB1dF9zY2hlZHVsZRgZIAEo"
    "CVINaW5wdXRTY2hlZHVsZRIhCgxzaGFyZWRfdHJhY2UYGiABKAhSC3NoYXJlZFRyYWNlEhYKBnRlbmFu"
    "dBgbIAEoCVIGdGVuYW50EiEKDHRlbmFudF9rbm93bhgcIAEoCFILdGVuYW50S25vd24SGwoJdGlja190"
    "aW1lGB0gASgDUgh0aWNrVGltZRIbCgl0aWNrX3pvbmUYHiABKAlSCHRpY2tab25lEh8KC3RpY2tfb2Zm"
    "c2V0GB8gASgRUgp0aWNrT2Zmc2V0GjcKCU1ldGFFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1"
    "ZRgCIAEoCVIFdmFsdWU6AjgBGjcKCVVzZXNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgC"
    "IAEoDVIFdmFsdWU6AjgBIjQKBkNhbmNlbBIqCgVlbmRlZBgBIAMoCzIULmVzY2FwZW1lbnQudjEuRW5k"
    "ZWRSBWVuZGVkIpIBCgRQb25nEhIKBHNlbnQYASABKANSBHNlbnQSGwoJc2VudF93YWxsGAIgASgDUghz"
    "ZW50V2FsbBIQCgNnb3QYAyABKANSA2dvdBIZCghnb3Rfd2FsbBgEIAEoA1IHZ290V2FsbBIOCgJhdBgF"
    "IAEoA1ICYXQSHAoJY29udGVzdGVkGDIgASgIUgljb250ZXN0ZWQiCQoHUmV0aXJlZCIvCgVMZWFzZRIQ"
    "CgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2UipQEKBUVuZGVkEhAKA3J1bhgBIAEo"
    "DFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIqCgN3aHkYAyABKA4yGC5lc2NhcGVtZW50LnYxLkVu"
    "ZGVkLldoeVIDd2h5IkgKA1doeRILCgdVTktOT1dOEAASCAoETE9TVBABEgwKCENBTkNFTEVEEAISDQoJ"
    "VElNRURfT1VUEAMSDQoJUFJFRU1QVEVEEAQi5AMKBlJlcG9ydBIQCgNydW4YASABKAxSA3J1bhIUCgVm"
    "ZW5jZRgCIAEoBFIFZmVuY2USNwoHb3V0Y29tZRgDIAEoDjIdLmVzY2FwZW1lbnQudjEuUmVwb3J0Lk91"
    "dGNvbWVSB291dGNvbWUSGAoHc3RhcnRlZBgEIAEoA1IHc3RhcnRlZBIaCghmaW5pc2hlZBgFIAEoA1II"
    "ZmluaXNoZWQSFgoGcmVzdWx0GAYgASgMUgZyZXN1bHQSFAoFZXJyb3IYByABKAlSBWVycm9yEhoKCHBh"
    "bmlja2VkGAggASgIUghwYW5pY2tlZBIUCgVkZWxheRgJIAEoA1IFZGVsYXkSLgoTaGVhcnRiZWF0X3Rp"
    "bWVkX291dBgKIAEoCFIRaGVhcnRiZWF0VGltZWRPdXQisgEKB091dGNvbWUSCwoHVU5LTk9XThAAEg0K"
    "CVNVQ0NFRURFRBABEgoKBkZBSUxFRBACEg0KCVBFUk1BTkVOVBADEg8KC1JFVFJZX0FGVEVSEAQSCwoH"
    "U05PT1pFRBAFEgwKCFJFTEVBU0VEEAYSDwoLSU5URVJSVVBURUQQBxIMCghDQU5DRUxFRBAJEg4KClVO"
    "UkVBREFCTEUQChIJCgVXQUlUUxALEgoKBk1JU0ZJVBANInQKDVJlcG9ydFJlcXVlc3QSGAoHc2Vzc2lv"
    "bhgBIAEoBFIHc2Vzc2lvbhIvCgdyZXBvcnRzGAIgAygLMhUuZXNjYXBlbWVudC52MS5SZXBvcnRSB3Jl"
    "cG9ydHMSGAoHcmVjb3JkcxgDIAEoDFIHcmVjb3JkcyIkCg5SZXBvcnRSZXNwb25zZRISCgRsYXRlGAEg"
    "AygNUgRsYXRlImkKEUNoZWNrcG9pbnRSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SEAoD"
    "cnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhIKBGRhdGEYBCABKAxSBGRhdGEiFAoS"
    "Q2hlY2twb2ludFJlc3BvbnNlIlkKClNheVJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIx"
    "CghzcGVlY2hlcxgCIAMoCzIVLmVzY2FwZW1lbnQudjEuU3BlZWNoUghzcGVlY2hlcyKNAQoGU3BlZWNo"
    "EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIYCgdhdHRlbXB0GAMgASgNUgdh"
    "dHRlbXB0EhYKBm9mZnNldBgEIAEoA1IGb2Zmc2V0EikKBWxpbmVzGAUgAygLMhMuZXNjYXBlbWVudC52"
    "MS5MaW5lUgVsaW5lcyJ0CgRMaW5lEhYKBm51bWJlchgBIAEoA1IGbnVtYmVyEhIKBHRpbWUYAiABKANS"
    "BHRpbWUSFgoGc291cmNlGAMgASgJUgZzb3VyY2USFAoFbGV2ZWwYBCABKBFSBWxldmVsEhIKBHRleHQY"
    "BSABKAlSBHRleHQiDQoLU2F5UmVzcG9uc2UieQoLV2FpdFJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIH"
    "c2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVuY2USFAoFcXVldWUYBCAB"
    "KAlSBXF1ZXVlEhIKBGJhY2sYBSABKAhSBGJhY2siJAoMV2FpdFJlc3BvbnNlEhQKBWFnYWluGAEgASgI"
    "UgVhZ2FpbiLEAgoMU3RlcHNSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SEAoDcnVuGAIg"
    "ASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhIKA2FkZBgEIAEoDEgAUgNhZGQSEgoDZ2V0GAUg"
    "ASgMSABSA2dldBIWCgVhd2FpdBgGIAEoDEgAUgVhd2FpdBIYCgZjYW5jZWwYByABKAxIAFIGY2FuY2Vs"
    "EhQKBGxpdmUYCCABKA1IAFIEbGl2ZRIWCgVsZXZlbBgUIAEoCEgAUgVsZXZlbBItChFicm9hZGNhc3Rf"
    "dGFyZ2V0cxgVIAEoCEgAUhBicm9hZGNhc3RUYXJnZXRzEh4KCWluaGVyaXRlZBgWIAEoCUgAUglpbmhl"
    "cml0ZWQSFAoEcGFnZRgXIAEoDEgAUgRwYWdlQgUKA2FzayL2AQoNU3RlcHNSZXNwb25zZRIWCgZyZWNv"
    "cmQYASABKAxSBnJlY29yZBIWCgZtaXNzZWQYAiABKAhSBm1pc3NlZBISCgRsaXZlGAMgAygMUgRsaXZl"
    "EhIKBGxhc3QYBCABKA1SBGxhc3QSFAoFbGV2ZWwYFCABKA1SBWxldmVsEisKEWJyb2FkY2FzdF90YXJn"
    "ZXRzGBUgASgMUhBicm9hZGNhc3RUYXJnZXRzEhgKB3NldHRsZWQYFiADKAxSB3NldHRsZWQSHAoJdW5z"
    "ZXR0bGVkGBcgAygMUgl1bnNldHRsZWQSEgoEbmV4dBgYIAEoDFIEbmV4dCIoCgxDbG9zZVJlcXVlc3QS"
    "GAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbiIPCg1DbG9zZVJlc3BvbnNlIsEBCg5FbnF1ZXVlUmVxdWVz"
    "dBIUCgVjYWxscxgBIAEoDFIFY2FsbHMSIAoLdHJhY2VwYXJlbnQYAiABKAlSC3RyYWNlcGFyZW50EisK"
    "BHJ1bnMYAyADKAsyFy5lc2NhcGVtZW50LnYxLk5hbWVkUnVuUgRydW5zEiMKDXRyYWNlX2NvbnRleHQY"
    "HiABKAlSDHRyYWNlQ29udGV4dBIlCg5oYW5kbGVyX3RlbmFudBgfIAEoCVINaGFuZGxlclRlbmFudCKc"
    "AQoITmFtZWRSdW4SDgoCaWQYASABKAxSAmlkEhIKBHRhc2sYAiABKAlSBHRhc2sSFAoFaW5wdXQYAyAB"
    "KAxSBWlucHV0EhgKB29wdGlvbnMYBCABKAlSB29wdGlvbnMSFAoFZGVsYXkYBSABKANSBWRlbGF5Eg4K"
    "AmF0GAYgASgDUgJhdBIWCgZ1bmlxdWUYByABKAlSBnVuaXF1ZSKNAQoPRW5xdWV1ZVJlc3BvbnNlEjYK"
    "CGV4aXN0aW5nGAEgAygLMhouZXNjYXBlbWVudC52MS5FeGlzdGluZ1J1blIIZXhpc3RpbmcSEgoEcnVu"
    "cxgCIAMoDFIEcnVucxIuChNyZWFkX2hhbmRsZXJfdGVuYW50GAMgASgIUhFyZWFkSGFuZGxlclRlbmFu"
    "dCJZCgpSdW5SZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhYKBndhaXRlchgCIAEoDFIGd2FpdGVyEiEK"
    "DHdhaXRlcl9mZW5jZRgDIAEoBFILd2FpdGVyRmVuY2UiHwoLUnVuUmVzcG9uc2USEAoDcnVuGAEgASgM"
    "UgNydW4iSwoLRmluZFJlcXVlc3QSEgoEdGFzaxgBIAEoCVIEdGFzaxIQCgNrZXkYAiABKAlSA2tleRIW"
    "CgZ0ZW5hbnQYAyABKAlSBnRlbmFudCIgCgxGaW5kUmVzcG9uc2USEAoDcnVuGAEgASgMUgNydW4iSAoM"
    "V2F0Y2hSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIQCgNzZXEY"
    "AyABKARSA3NlcSJ6Cg1XYXRjaFJlc3BvbnNlEi8KBG5leHQYASABKAsyGy5lc2NhcGVtZW50LnYxLldh"
    "dGNoUmVxdWVzdFIEbmV4dBIcCglwdWJsaXNoZXIYAiABKAxSCXB1Ymxpc2hlchIaCghmaW5pc2hlZBgD"
    "IAEoCFIIZmluaXNoZWQiJQoLTGlzdFJlcXVlc3QSFgoGZmlsdGVyGAEgASgMUgZmaWx0ZXIiNgoMTGlz"
    "dFJlc3BvbnNlEhIKBHJ1bnMYASADKAxSBHJ1bnMSEgoEbW9yZRgCIAEoCFIEbW9yZSIQCg5DYW5jZWxS"
    "ZXNwb25zZSKGAQoNU2lnbmFsUmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhISCgRuYW1lGAIgASgJUgRu"
    "YW1lEhQKBXZhbHVlGAMgASgMUgV2YWx1ZRI5CghleHRlbmRlZBgUIAEoCzIdLmVzY2FwZW1lbnQudjEu"
    "RXh0ZW5kZWRTaWduYWxSCGV4dGVuZGVkImQKDkV4dGVuZGVkU2lnbmFsEhIKBG5hbWUYASABKAlSBG5h"
    "bWUSEAoDa2V5GAIgASgJUgNrZXkSFAoFc3RhcnQYAyABKAxSBXN0YXJ0EhYKBnNlbmRlchgEIAEoDFIG"
    "c2VuZGVyIjgKDlNpZ25hbFJlc3BvbnNlEhAKA3J1bhgUIAEoDFIDcnVuEhQKBWFnYWluGBUgASgIUgVh"
    "Z2FpbiIiCg5VcGRhdGVSZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJLChFBd2FpdFJlcGx5UmVxdWVz"
    "dBIQCgNydW4YASABKAxSA3J1bhISCgRuYW1lGAIgASgJUgRuYW1lEhAKA2tleRgDIAEoCVIDa2V5IioK"
    "EkF3YWl0UmVwbHlSZXNwb25zZRIUCgVyZXBseRgBIAEoDFIFcmVwbHkiZQoLTG9nc1JlcXVlc3QSEAoD"
    "cnVuGAEgASgMUgNydW4SGAoHYXR0ZW1wdBgCIAEoDVIHYXR0ZW1wdBISCgRsYXN0GAMgASgNUgRsYXN0"
    "EhYKBmZvbGxvdxgEIAEoCFIGZm9sbG93IkEKDExvZ3NSZXNwb25zZRIxCghzcGVlY2hlcxgBIAMoCzIV"
    "LmVzY2FwZW1lbnQudjEuU3BlZWNoUghzcGVlY2hlcyJ0CgVGYXVsdBISCgRuYW1lGAEgASgJUgRuYW1l"
    "EhAKA2tleRgCIAEoCVIDa2V5EhAKA3J1bhgDIAEoDFIDcnVuEhIKBHdoYXQYBCABKAlSBHdoYXQSHwoL"
    "cmV0cnlfYWZ0ZXIYBSABKANSCnJldHJ5QWZ0ZXIiSwoLRXhpc3RpbmdSdW4SEgoEY2FsbBgBIAEoDVIE"
    "Y2FsbBIQCgNydW4YAiABKAxSA3J1bhIWCgZtZXJnZWQYAyABKAhSBm1lcmdlZCItChFSZXNjaGVkdWxl"
    "UmVxdWVzdBIYCgdjb21tYW5kGAEgASgMUgdjb21tYW5kIpsBChZOYW1lZFJlc2NoZWR1bGVSZXF1ZXN0"
    "EhAKA3J1bhgBIAEoDFIDcnVuEhcKB2R1ZV9ub3cYAiABKAhSBmR1ZU5vdxIUCgVkZWxheRgDIAEoA1IF"
    "ZGVsYXkSDgoCYXQYBCABKANSAmF0EhoKCHByaW9yaXR5GAUgASgJUghwcmlvcml0eRIUCgVxdWV1ZRgG"
    "IAEoCVIFcXVldWUiFAoSUmVzY2hlZHVsZVJlc3BvbnNlImEKFEVkaXRTY2hlZHVsZXNSZXF1ZXN0EhYK"
    "BmFjdGlvbhgBIAEoCVIGYWN0aW9uEjEKBWVkaXRzGAIgAygLMhsuZXNjYXBlbWVudC52MS5TY2hlZHVs"
    "ZUVkaXRSBWVkaXRzIpkCCgxTY2hlZHVsZUVkaXQSDgoCaWQYASABKAlSAmlkEhYKBmZpZWxkcxgCIAEo"
    "DFIGZmllbGRzEhAKA3J1bhgDIAEoDFIDcnVuEjUKBnJlY29yZBgEIAEoCzIdLmVzY2FwZW1lbnQudjEu"
    "U2NoZWR1bGVSZWNvcmRSBnJlY29yZBIjCg16b25lX3Jlc29sdmVkGAUgASgIUgx6b25lUmVzb2x2ZWQS"
    "IQoMb3B0aW9uX2ZsYWdzGAYgASgNUgtvcHRpb25GbGFncxIpChBleHBsaWNpdF9vcHRpb25zGAcgAygJ"
    "Ug9leHBsaWNpdE9wdGlvbnMSJQoOaGFuZGxlcl90ZW5hbnQYCCABKAlSDWhhbmRsZXJUZW5hbnQigAEK"
    "FUVkaXRTY2hlZHVsZXNSZXNwb25zZRI3CgdyZXN1bHRzGAEgAygLMh0uZXNjYXBlbWVudC52MS5TY2hl"
    "ZHVsZVJlc3VsdFIHcmVzdWx0cxIuChNyZWFkX2hhbmRsZXJfdGVuYW50GAIgASgIUhFyZWFkSGFuZGxl"
    "clRlbmFudCKVAgoOU2NoZWR1bGVSZXN1bHQSGAoHb3V0Y29tZRgBIAEoCVIHb3V0Y29tZRISCgRjb2Rl"
    "GAIgASgNUgRjb2RlEhgKB21lc3NhZ2UYAyABKAlSB21lc3NhZ2USKgoFZmF1bHQYBCABKAsyFC5lc2Nh"
    "cGVtZW50LnYxLkZhdWx0UgVmYXVsdBIUCgVmaWVsZBgFIAEoCVIFZmllbGQSFAoFbW92ZWQYBiABKAhS"
    "BW1vdmVkEicKD3ByZXZpb3VzX3RlbmFudBgHIAEoCVIOcHJldmlvdXNUZW5hbnQSOgoId2FybmluZ3MY"
    "CCADKAsyHi5lc2NhcGVtZW50LnYxLlNjaGVkdWxlV2FybmluZ1IId2FybmluZ3MiOQoPU2NoZWR1bGVX"
    "YXJuaW5nEhIKBGtpbmQYASABKAlSBGtpbmQSEgoEdGV4dBgCIAEoCVIEdGV4dCKvAgoUUmVhZFNjaGVk"
    "dWxlc1JlcXVlc3QSDgoCaWQYASABKAlSAmlkEhgKB3RlbmFudHMYAiADKAlSB3RlbmFudHMSFAoFdGFz"
    "a3MYAyADKAlSBXRhc2tzEhYKBnF1ZXVlcxgEIAMoCVIGcXVldWVzEhYKBnByZWZpeBgFIAEoCVIGcHJl"
    "Zml4EhIKBHRleHQYBiABKAlSBHRleHQSGwoJYnlfcGF1c2VkGAcgASgIUghieVBhdXNlZBIWCgZwYXVz"
    "ZWQYCCABKAhSBnBhdXNlZBIYCgdmYWlsaW5nGAkgASgIUgdmYWlsaW5nEhQKBWFmdGVyGAogASgJUgVh"
    "ZnRlchIUCgVsaW1pdBgLIAEoDVIFbGltaXQSGAoHcmVjb3JkcxgMIAEoCFIHcmVjb3JkcyJmChVSZWFk"
    "U2NoZWR1bGVzUmVzcG9uc2USOQoJc2NoZWR1bGVzGAEgAygLMhsuZXNjYXBlbWVudC52MS5TY2hlZHVs"
    "ZUluZm9SCXNjaGVkdWxlcxISCgRtb3JlGAIgASgIUgRtb3JlIpgCCgxTY2hlZHVsZUluZm8SDgoCaWQY"
    "ASABKAlSAmlkEhgKB3ZlcnNpb24YAiABKARSB3ZlcnNpb24SEgoEdGFzaxgDIAEoCVIEdGFzaxIUCgVx"
    "dWV1ZRgEIAEoCVIFcXVldWUSFgoGdGVuYW50GAUgASgJUgZ0ZW5hbnQSFgoGcGF1c2VkGAYgASgIUgZw"
    "YXVzZWQSGgoIZGVjbGFyZWQYByABKAhSCGRlY2xhcmVkEhIKBG5leHQYCCABKANSBG5leHQSHgoKZGVm"
    "aW5pdGlvbhgJIAEoDFIKZGVmaW5pdGlvbhIWCgZyZWNvcmQYCiABKAxSBnJlY29yZBIcCglpbmhlcml0"
    "ZWQYCyABKAxSCWluaGVyaXRlZDKtBAoHV29ya2VycxI/CgRPcGVuEhouZXNjYXBlbWVudC52MS5PcGVu"
    "UmVxdWVzdBobLmVzY2FwZW1lbnQudjEuT3BlblJlc3BvbnNlEkAKBFdvcmsSGS5lc2NhcGVtZW50LnYx"
    "LkZyb21Xb3JrZXIaGS5lc2NhcGVtZW50LnYxLkZyb21MZWFkZXIoATABEkUKBlJlcG9ydBIcLmVzY2Fw"
    "ZW1lbnQudjEuUmVwb3J0UmVxdWVzdBodLmVzY2FwZW1lbnQudjEuUmVwb3J0UmVzcG9uc2USUQoKQ2hl"
    "Y2twb2ludBIgLmVzY2FwZW1lbnQudjEuQ2hlY2twb2ludFJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLkNo"
    "ZWNrcG9pbnRSZXNwb25zZRI8CgNTYXkSGS5lc2NhcGVtZW50LnYxLlNheVJlcXVlc3QaGi5lc2NhcGVt"
    "ZW50LnYxLlNheVJlc3BvbnNlEj8KBFdhaXQSGi5lc2NhcGVtZW50LnYxLldhaXRSZXF1ZXN0GhsuZXNj"
    "YXBlbWVudC52MS5XYWl0UmVzcG9uc2USQgoFU3RlcHMSGy5lc2NhcGVtZW50LnYxLlN0ZXBzUmVxdWVz"
    "dBocLmVzY2FwZW1lbnQudjEuU3RlcHNSZXNwb25zZRJCCgVDbG9zZRIbLmVzY2FwZW1lbnQudjEuQ2xv"
    "c2VSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5DbG9zZVJlc3BvbnNlMq4BCgxEZWNsYXJhdGlvbnMSVAoL"
    "U2V0RGVmYXVsdHMSIS5lc2NhcGVtZW50LnYxLlNldERlZmF1bHRzUmVxdWVzdBoiLmVzY2FwZW1lbnQu"
    "djEuU2V0RGVmYXVsdHNSZXNwb25zZRJICgdEZWNsYXJlEh0uZXNjYXBlbWVudC52MS5EZWNsYXJlUmVx"
    "dWVzdBoeLmVzY2FwZW1lbnQudjEuRGVjbGFyZVJlc3BvbnNlMt0DCgRSdW5zEkgKB0VucXVldWUSHS5l"
    "c2NhcGVtZW50LnYxLkVucXVldWVSZXF1ZXN0Gh4uZXNjYXBlbWVudC52MS5FbnF1ZXVlUmVzcG9uc2US"
    "PAoDR2V0EhkuZXNjYXBlbWVudC52MS5SdW5SZXF1ZXN0GhouZXNjYXBlbWVudC52MS5SdW5SZXNwb25z"
    "ZRI+CgVBd2FpdBIZLmVzY2FwZW1lbnQudjEuUnVuUmVxdWVzdBoaLmVzY2FwZW1lbnQudjEuUnVuUmVz"
    "cG9uc2USPwoETGlzdBIaLmVzY2FwZW1lbnQudjEuTGlzdFJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkxp"
    "c3RSZXNwb25zZRJCCgZDYW5jZWwSGS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3QaHS5lc2NhcGVtZW50"
    "LnYxLkNhbmNlbFJlc3BvbnNlEkUKBlNpZ25hbBIcLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVxdWVzdBod"
    "LmVzY2FwZW1lbnQudjEuU2lnbmFsUmVzcG9uc2USQQoETG9ncxIaLmVzY2FwZW1lbnQudjEuTG9nc1Jl"
    "cXVlc3QaGy5lc2NhcGVtZW50LnYxLkxvZ3NSZXNwb25zZTABMsMBCglTY2hlZHVsZXMSWgoNRWRpdFNj"
    "aGVkdWxlcxIjLmVzY2FwZW1lbnQudjEuRWRpdFNjaGVkdWxlc1JlcXVlc3QaJC5lc2NhcGVtZW50LnYx"
    "LkVkaXRTY2hlZHVsZXNSZXNwb25zZRJaCg1SZWFkU2NoZWR1bGVzEiMuZXNjYXBlbWVudC52MS5SZWFk"
    "U2NoZWR1bGVzUmVxdWVzdBokLmVzY2FwZW1lbnQudjEuUmVhZFNjaGVkdWxlc1Jlc3BvbnNlMl8KClJ1"
    "blVwZGF0ZXMSUQoKUmVzY2hlZHVsZRIgLmVzY2FwZW1lbnQudjEuUmVzY2hlZHVsZVJlcXVlc3QaIS5l"
    "c2NhcGVtZW50LnYxLlJlc2NoZWR1bGVSZXNwb25zZTJpCg9OYW1lZFJ1blVwZGF0ZXMSVgoKUmVzY2hl"
    "ZHVsZRIlLmVzY2FwZW1lbnQudjEuTmFtZWRSZXNjaGVkdWxlUmVxdWVzdBohLmVzY2FwZW1lbnQudjEu"
    "UmVzY2hlZHVsZVJlc3BvbnNlMrIBCgdTdHJlYW1zElQKC0FwcGVuZEl0ZW1zEiEuZXNjYXBlbWVudC52"
    "MS5BcHBlbmRJdGVtc1JlcXVlc3QaIi5lc2NhcGVtZW50LnYxLkFwcGVuZEl0ZW1zUmVzcG9uc2USUQoK"
    "UmVhZFN0cmVhbRIgLmVzY2FwZW1lbnQudjEuUmVhZFN0cmVhbVJlcXVlc3QaIS5lc2NhcGVtZW50LnYx"
    "LlJlYWRTdHJlYW1SZXNwb25zZTKQAQoJUnVuTG9va3VwEj8KBEZpbmQSGi5lc2NhcGVtZW50LnYxLkZp"
    "bmRSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5GaW5kUmVzcG9uc2USQgoFV2F0Y2gSGy5lc2NhcGVtZW50"
    "LnYxLldhdGNoUmVxdWVzdBocLmVzY2FwZW1lbnQudjEuV2F0Y2hSZXNwb25zZTKrAQoPV29ya2Zsb3dV"
    "cGRhdGVzEkUKBlVwZGF0ZRIcLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVxdWVzdBodLmVzY2FwZW1lbnQu"
    "djEuVXBkYXRlUmVzcG9uc2USUQoKQXdhaXRSZXBseRIgLmVzY2FwZW1lbnQudjEuQXdhaXRSZXBseVJl"
    "cXVlc3QaIS5lc2NhcGVtZW50LnYxLkF3YWl0UmVwbHlSZXNwb25zZTKhAQoFU2l0ZXMSSwoIT3BlblNp"
    "dGUSHi5lc2NhcGVtZW50LnYxLk9wZW5TaXRlUmVxdWVzdBofLmVzY2FwZW1lbnQudjEuT3BlblNpdGVS"
    "ZXNwb25zZRJLCghTeW5jU2l0ZRIeLmVzY2FwZW1lbnQudjEuU3luY1NpdGVSZXF1ZXN0Gh8uZXNjYXBl"
    "bWVudC52MS5TeW5jU2l0ZVJlc3BvbnNlMlwKClNpdGVDbGFpbXMSTgoJQ2xhaW1SdW5zEh8uZXNjYXBl"
    "bWVudC52MS5DbGFpbVJ1bnNSZXF1ZXN0GiAuZXNjYXBlbWVudC52MS5DbGFpbVJ1bnNSZXNwb25zZTJY"
    "CglTaXRlQ2FsbHMSSwoIRXhjaGFuZ2USHi5lc2NhcGVtZW50LnYxLkV4Y2hhbmdlUmVxdWVzdBofLmVz"
    "Y2FwZW1lbnQudjEuRXhjaGFuZ2VSZXNwb25zZUI7WjlnaXRodWIuY29tL2VzY2FwZW1lbnQtZ28vc2No"
    "ZWR1bGVyL3dvcmtlci9yZW1vdGUvcmVtb3RlcGJiBnByb3RvMw=="
))
AppendItemsRequest = _message("escapement.v1.AppendItemsRequest")
AppendItemsResponse = _message("escapement.v1.AppendItemsResponse")
ReadStreamRequest = _message("escapement.v1.ReadStreamRequest")
ReadStreamResponse = _message("escapement.v1.ReadStreamResponse")
StreamItem = _message("escapement.v1.StreamItem")
SiteCall = _message("escapement.v1.SiteCall")
ExchangeRequest = _message("escapement.v1.ExchangeRequest")
ExchangeResponse = _message("escapement.v1.ExchangeResponse")
ClaimRunsRequest = _message("escapement.v1.ClaimRunsRequest")
ClaimRunsResponse = _message("escapement.v1.ClaimRunsResponse")
HeldRun = _message("escapement.v1.HeldRun")
SyncSiteRequest = _message("escapement.v1.SyncSiteRequest")
SiteDeletion = _message("escapement.v1.SiteDeletion")
SyncSiteResponse = _message("escapement.v1.SyncSiteResponse")
OpenSiteRequest = _message("escapement.v1.OpenSiteRequest")
OpenSiteResponse = _message("escapement.v1.OpenSiteResponse")
OpenRequest = _message("escapement.v1.OpenRequest")
ProcessExit = _message("escapement.v1.ProcessExit")
OpenResponse = _message("escapement.v1.OpenResponse")
SetDefaultsRequest = _message("escapement.v1.SetDefaultsRequest")
SetDefaultsResponse = _message("escapement.v1.SetDefaultsResponse")
DeclareRequest = _message("escapement.v1.DeclareRequest")
ScheduleFile = _message("escapement.v1.ScheduleFile")
ScheduleRecord = _message("escapement.v1.ScheduleRecord")
DeclareResponse = _message("escapement.v1.DeclareResponse")
FromWorker = _message("escapement.v1.FromWorker")
FromLeader = _message("escapement.v1.FromLeader")
Fragment = _message("escapement.v1.Fragment")
Attach = _message("escapement.v1.Attach")
Credit = _message("escapement.v1.Credit")
Ping = _message("escapement.v1.Ping")
Said = _message("escapement.v1.Said")
Retire = _message("escapement.v1.Retire")
Attached = _message("escapement.v1.Attached")
Refused = _message("escapement.v1.Refused")
Assign = _message("escapement.v1.Assign")
Assignment = _message("escapement.v1.Assignment")
Cancel = _message("escapement.v1.Cancel")
Pong = _message("escapement.v1.Pong")
Retired = _message("escapement.v1.Retired")
Lease = _message("escapement.v1.Lease")
Ended = _message("escapement.v1.Ended")
Report = _message("escapement.v1.Report")
ReportRequest = _message("escapement.v1.ReportRequest")
ReportResponse = _message("escapement.v1.ReportResponse")
CheckpointRequest = _message("escapement.v1.CheckpointRequest")
CheckpointResponse = _message("escapement.v1.CheckpointResponse")
SayRequest = _message("escapement.v1.SayRequest")
Speech = _message("escapement.v1.Speech")
Line = _message("escapement.v1.Line")
SayResponse = _message("escapement.v1.SayResponse")
WaitRequest = _message("escapement.v1.WaitRequest")
WaitResponse = _message("escapement.v1.WaitResponse")
StepsRequest = _message("escapement.v1.StepsRequest")
StepsResponse = _message("escapement.v1.StepsResponse")
CloseRequest = _message("escapement.v1.CloseRequest")
CloseResponse = _message("escapement.v1.CloseResponse")
EnqueueRequest = _message("escapement.v1.EnqueueRequest")
NamedRun = _message("escapement.v1.NamedRun")
EnqueueResponse = _message("escapement.v1.EnqueueResponse")
RunRequest = _message("escapement.v1.RunRequest")
RunResponse = _message("escapement.v1.RunResponse")
FindRequest = _message("escapement.v1.FindRequest")
FindResponse = _message("escapement.v1.FindResponse")
WatchRequest = _message("escapement.v1.WatchRequest")
WatchResponse = _message("escapement.v1.WatchResponse")
ListRequest = _message("escapement.v1.ListRequest")
ListResponse = _message("escapement.v1.ListResponse")
CancelResponse = _message("escapement.v1.CancelResponse")
SignalRequest = _message("escapement.v1.SignalRequest")
ExtendedSignal = _message("escapement.v1.ExtendedSignal")
SignalResponse = _message("escapement.v1.SignalResponse")
UpdateResponse = _message("escapement.v1.UpdateResponse")
AwaitReplyRequest = _message("escapement.v1.AwaitReplyRequest")
AwaitReplyResponse = _message("escapement.v1.AwaitReplyResponse")
LogsRequest = _message("escapement.v1.LogsRequest")
LogsResponse = _message("escapement.v1.LogsResponse")
Fault = _message("escapement.v1.Fault")
ExistingRun = _message("escapement.v1.ExistingRun")
RescheduleRequest = _message("escapement.v1.RescheduleRequest")
NamedRescheduleRequest = _message("escapement.v1.NamedRescheduleRequest")
RescheduleResponse = _message("escapement.v1.RescheduleResponse")
EditSchedulesRequest = _message("escapement.v1.EditSchedulesRequest")
ScheduleEdit = _message("escapement.v1.ScheduleEdit")
EditSchedulesResponse = _message("escapement.v1.EditSchedulesResponse")
ScheduleResult = _message("escapement.v1.ScheduleResult")
ScheduleWarning = _message("escapement.v1.ScheduleWarning")
ReadSchedulesRequest = _message("escapement.v1.ReadSchedulesRequest")
ReadSchedulesResponse = _message("escapement.v1.ReadSchedulesResponse")
ScheduleInfo = _message("escapement.v1.ScheduleInfo")

_pool.AddSerializedFile(base64.b64decode(
    "Ch5lc2NhcGVtZW50L3B5dGhvbi9zdGF0dXMucHJvdG8SEWVzY2FwZW1lbnQucHl0aG9uIkMKBlN0YXR1"
    "cxI5CgdkZXRhaWxzGAMgAygLMh8uZXNjYXBlbWVudC5weXRob24uU3RhdHVzRGV0YWlsUgdkZXRhaWxz"
    "Ij8KDFN0YXR1c0RldGFpbBIZCgh0eXBlX3VybBgBIAEoCVIHdHlwZVVybBIUCgV2YWx1ZRgCIAEoDFIF"
    "dmFsdWViBnByb3RvMw=="
))
Status = _message("escapement.python.Status")
StatusDetail = _message("escapement.python.StatusDetail")
